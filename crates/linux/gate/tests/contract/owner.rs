//! The owner role: the process that creates and renews the gate.

use crate::actor::serve;
use gate::{Form, Gate, GateName};
use model::BootTime;
use rustix::process::{Signal, getpid, kill_process};
use std::io;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

static FREEZE: AtomicBool = AtomicBool::new(false);

/// Hook that stops this process once in the middle of a renewal, if `freeze_next` requested it.
fn before_sending() {
    if FREEZE.swap(false, Ordering::SeqCst) {
        kill_process(getpid(), Signal::STOP).expect("a process may stop itself");
    }
}

pub fn boot_now() -> u64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    time.tv_sec.unsigned_abs() * 1_000_000_000 + time.tv_nsec.unsigned_abs()
}

pub fn run() {
    let mut gate: Option<Box<dyn Gate>> = None;
    serve(|verb, args| match execute(&mut gate, verb, args) {
        Ok(text) => format!("ok {text}"),
        Err(error) => format!("error {:?} {error}", error.kind()),
    });
}

fn execute(gate: &mut Option<Box<dyn Gate>>, verb: &str, args: &str) -> io::Result<String> {
    if verb == "create" {
        let (form, name) = args.split_once(' ').expect("form and name");
        let form = match form {
            "Strict" => Some(Form::Strict),
            "Nftables" => Some(Form::Nftables),
            _ => None,
        };
        let created = gate::prepare(&GateName::new(name)?).create_with_hook(form, before_sending)?;
        let reply = format!("{:?}", created.form());
        *gate = Some(created);
        return Ok(reply);
    }
    if verb == "remove_remains" {
        gate::remove_leftovers(&GateName::new(args)?)?;
        return Ok(String::new());
    }
    let gate = gate.as_mut().expect("created");
    let address = || args.parse::<IpAddr>().expect("an address");
    match verb {
        "guard" => gate.guard(address())?,
        "shut" => gate.shut(address())?,
        "forget" => gate.forget(address())?,
        "shut_all" => gate.shut_all()?,
        "freeze_next" => FREEZE.store(true, Ordering::SeqCst),
        // Replies with the deadline, which is computed before the call.
        "open_ms" => {
            let deadline = BootTime(boot_now()).plus_ms(args.parse().expect("milliseconds"));
            gate.open_until(deadline)?;
            return Ok(deadline.0.to_string());
        }
        "open_at" => gate.open_until(BootTime(args.parse().expect("nanoseconds")))?,
        // Renews for the given milliseconds, each time one second ahead, at five times the rate of lease renewals.
        "keep_open_ms" => {
            let started_at = Instant::now();
            let duration = Duration::from_millis(args.parse().expect("milliseconds"));
            while started_at.elapsed() < duration {
                gate.open_until(BootTime(boot_now()).plus_ms(10_000))?;
                std::thread::sleep(Duration::from_millis(10));
            }
        }
        // Replies with the duration in microseconds of each of the given number of renewals.
        "time" => {
            let mut durations_us = Vec::new();
            for _ in 0..args.parse::<u32>().expect("a count") {
                let started_at = Instant::now();
                gate.open_until(BootTime(boot_now()).plus_ms(5000))?;
                durations_us.push(started_at.elapsed().as_micros().to_string());
            }
            return Ok(durations_us.join(" "));
        }
        _ => panic!("the owner does not know {verb}"),
    }
    Ok(String::new())
}
