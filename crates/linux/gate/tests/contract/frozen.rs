//! A renewal that is frozen between computing its time and sending it.

use crate::actor::wait_until;
use crate::lab::{BOTH, LEASE_MS, Lab, wait_until_boot};
use crate::owner::boot_now;
use gate::Form;
use rustix::process::Signal;

const MS: u64 = 1_000_000;

/// The deadline passes while the owner is frozen. When it thaws, its renewal reaches the kernel, too late.
pub fn a_frozen_renewal_opens_nothing(form: Form) {
    let mut lab = Lab::serving(form, &BOTH);
    for address in BOTH {
        lab.service.ask(&format!("send {address}"));
    }
    // Opened and lapsed: a renewal would open them in all forms.
    let deadline = lab.open_ms(LEASE_MS);
    lab.wait_until_served(&BOTH);
    wait_until_boot(deadline + 30 * MS);
    let mut longest_us = 0;
    for _ in 0..5 {
        lab.assert_silent(&BOTH);
        let deadline = boot_now() + LEASE_MS * MS;
        lab.own("freeze_next");
        lab.owner.say(&format!("open_at {deadline}"));
        wait_until("the owner is frozen", || lab.owner.is_stopped());
        assert!(boot_now() < deadline, "frozen before the deadline");
        wait_until_boot(deadline + 50 * MS);
        lab.assert_silent(&BOTH);
        lab.client.ask("reset");
        let thawed = boot_now();
        lab.owner.signal(Signal::CONT);
        let answer = lab.owner.answer();
        assert!(answer.starts_with("ok"), "{answer}");
        if form == Form::Strict {
            wait_until_boot(thawed + 50 * MS);
        }
        for address in BOTH {
            let heard = lab.heard(address);
            match form {
                Form::Strict => assert!(heard.is_silent(), "a late renewal opened {address}: {heard:?}"),
                // It is open until the owner notices, and shut before the owner answers.
                Form::Nftables => longest_us = longest_us.max(heard.last_ns().saturating_sub(thawed) / 1000),
            }
        }
        lab.assert_silent(&BOTH);
    }
    println!("\nmeasured: {form:?}: a renewal thawed after the deadline was heard for {longest_us} us, at worst of 5");
}
