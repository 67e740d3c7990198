//! Tests a renewal whose process is frozen between computing its time and sending it.

use crate::actor::wait_until;
use crate::fixture::{BOTH_ADDRESSES, Fixture, LEASE_MS, wait_until_boot};
use crate::owner::boot_now;
use gate::Form;
use rustix::process::Signal;

const MS: u64 = 1_000_000;

/// The deadline passes while the owner is frozen, so its renewal reaches the kernel too late.
pub fn frozen_renewal_opens_nothing(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    for address in BOTH_ADDRESSES {
        fixture.service.call(&format!("send {address}"));
    }
    // Open the addresses and let them expire, so that a renewal would reopen them in either form.
    let deadline = fixture.open_ms(LEASE_MS);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    wait_until_boot(deadline + 30 * MS);
    let mut longest_us = 0;
    for _ in 0..5 {
        fixture.assert_silent(&BOTH_ADDRESSES);
        let deadline = boot_now() + LEASE_MS * MS;
        fixture.call_owner("freeze_next");
        fixture.owner.send(&format!("open_at {deadline}"));
        wait_until("the owner is frozen", || fixture.owner.is_stopped());
        assert!(boot_now() < deadline, "frozen before the deadline");
        wait_until_boot(deadline + 50 * MS);
        fixture.assert_silent(&BOTH_ADDRESSES);
        fixture.client.call("reset");
        let thawed = boot_now();
        fixture.owner.signal(Signal::CONT);
        let reply = fixture.owner.receive();
        assert!(reply.starts_with("ok"), "{reply}");
        if form == Form::Strict {
            wait_until_boot(thawed + 50 * MS);
        }
        for address in BOTH_ADDRESSES {
            let traffic = fixture.traffic(address);
            match form {
                Form::Strict => assert!(traffic.is_silent(), "a late renewal opened {address}: {traffic:?}"),
                // The gate is open until the owner notices, and shut again before the owner replies.
                Form::Nftables => longest_us = longest_us.max(traffic.last_ns().saturating_sub(thawed) / 1000),
            }
        }
        fixture.assert_silent(&BOTH_ADDRESSES);
    }
    println!("\nmeasured: {form:?}: a renewal thawed after the deadline was heard for {longest_us} us, at worst of 5");
}
