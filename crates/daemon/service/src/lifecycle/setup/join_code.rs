//! Verifies the join code, which lets a client configure this machine over the network. A code lasts at most as long as
//! this process; a few failed attempts replace it and start a lockout.

use model::{Refusal, Win32Code};
use proto::joining::{JoinCode, NONCE_BYTES, Said};
use std::collections::VecDeque;
use std::io::Result;
use std::time::{Duration, Instant};

/// Number of consecutive invalid proofs after which the code is replaced.
const FAILURES_MAX: u32 = 5;
/// First lockout after too many failures. Each further lockout is twice as long.
const LOCKOUT_MIN: Duration = Duration::from_secs(5);
const LOCKOUT_MAX: Duration = Duration::from_secs(600);
/// Lifetime of a nonce, and the maximum number outstanding. A request beyond that invalidates the oldest.
const NONCE_LIFETIME: Duration = Duration::from_secs(60);
const NONCES_MAX: usize = 256;

type Nonce = [u8; NONCE_BYTES];

pub struct JoinVerifier {
    code: JoinCode,
    nonces: VecDeque<(Nonce, Instant)>,
    failures: u32,
    lockout: Duration,
    locked_until: Option<Instant>,
}

impl JoinVerifier {
    pub fn new() -> Result<JoinVerifier> {
        let (nonces, lockout) = (VecDeque::new(), LOCKOUT_MIN);
        Ok(JoinVerifier { code: JoinCode::from_random(random()?), nonces, failures: 0, lockout, locked_until: None })
    }

    /// Returns the code, which may be shown only to root on this machine.
    pub fn code(&self) -> &JoinCode {
        &self.code
    }

    /// Issues a nonce for one proof.
    pub fn challenge(&mut self, now: Instant) -> Result<Nonce> {
        let nonce = random()?;
        self.nonces.retain(|(_, issued_at)| now.duration_since(*issued_at) < NONCE_LIFETIME);
        if self.nonces.len() == NONCES_MAX {
            self.nonces.pop_front();
        }
        self.nonces.push_back((nonce, now));
        Ok(nonce)
    }

    /// Checks that `proof` was made with the code, for an unused nonce that this machine issued.
    pub fn check(&mut self, now: Instant, transcript: &Said<'_>, proof: &[u8]) -> std::result::Result<(), Refusal> {
        if let Some(left) = self.locked_until.and_then(|until| until.checked_duration_since(now)) {
            let seconds = left.as_secs() + 1;
            let message = format!(
                "Too many wrong join codes were tried on this machine: it accepts none for another {seconds} s"
            );
            return Err(Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate node join-code"));
        }
        let used = self.nonces.iter().position(|(nonce, _)| nonce == transcript.nonce);
        let fresh = used.and_then(|at| self.nonces.remove(at));
        if fresh.is_none_or(|(_, issued_at)| now.duration_since(issued_at) >= NONCE_LIFETIME) {
            let message = "The proof of the join code has expired or was already used";
            return Err(Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("quorate node add"));
        }
        if self.code.check(transcript, proof) {
            self.failures = 0;
            return Ok(());
        }
        self.failures += 1;
        tracing::warn!(wrong = self.failures, "a wrong join code was tried over the network");
        if self.failures >= FAILURES_MAX {
            self.rotate_code(now);
        }
        let message = "This is not the join code of that machine; nothing was changed";
        Err(Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate node join-code"))
    }

    fn rotate_code(&mut self, now: Instant) {
        // Without random bytes the old code stays, but the lockout still applies.
        if let Ok(bytes) = random() {
            self.code = JoinCode::from_random(bytes);
        }
        self.failures = 0;
        self.locked_until = Some(now + self.lockout);
        tracing::error!(
            "{FAILURES_MAX} wrong join codes were tried: the code was replaced, and none is accepted for {} s",
            self.lockout.as_secs()
        );
        self.lockout = (self.lockout * 2).min(LOCKOUT_MAX);
    }
}

fn random<const N: usize>() -> Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attempt(verifier: &mut JoinVerifier, now: Instant, code: &JoinCode) -> std::result::Result<(), Win32Code> {
        let nonce = verifier.challenge(now).unwrap();
        let transcript = Said { nonce: &nonce, client_nonce: b"client", configuration: b"" };
        verifier.check(now, &transcript, &code.prove(&transcript)).map_err(|refusal| refusal.code)
    }

    fn wrong_code() -> JoinCode {
        JoinCode::from_random([0; 16])
    }

    #[test]
    fn nonce_is_single_use_and_expires() {
        let (mut verifier, now) = (JoinVerifier::new().unwrap(), Instant::now());
        let code = verifier.code().clone();
        let nonce = verifier.challenge(now).unwrap();
        let transcript = Said { nonce: &nonce, client_nonce: b"client", configuration: b"" };
        let proof = code.prove(&transcript);
        assert_eq!(verifier.check(now, &transcript, &proof), Ok(()));
        assert_eq!(verifier.check(now, &transcript, &proof).unwrap_err().code, Win32Code::ERROR_INVALID_DATA);
        let nonce = verifier.challenge(now).unwrap();
        let transcript = Said { nonce: &nonce, ..transcript };
        let late = verifier.check(now + NONCE_LIFETIME, &transcript, &code.prove(&transcript));
        assert_eq!(late.unwrap_err().code, Win32Code::ERROR_INVALID_DATA);
        let transcript = Said { nonce: b"of my own choice", ..transcript };
        assert!(verifier.check(now, &transcript, &code.prove(&transcript)).is_err());
    }

    #[test]
    fn failures_rotate_the_code_and_double_the_lockout() {
        let (mut verifier, mut now) = (JoinVerifier::new().unwrap(), Instant::now());
        let mut lockout = LOCKOUT_MIN;
        for _ in 0..3 {
            let code = verifier.code().clone();
            for _ in 0..FAILURES_MAX - 1 {
                assert_eq!(attempt(&mut verifier, now, &wrong_code()), Err(Win32Code::ERROR_ACCESS_DENIED));
                assert_eq!(*verifier.code(), code);
            }
            // A valid code in between resets the count.
            assert_eq!(attempt(&mut verifier, now, &code), Ok(()));
            for _ in 0..FAILURES_MAX {
                assert_eq!(*verifier.code(), code);
                assert!(attempt(&mut verifier, now, &wrong_code()).is_err());
            }
            assert_ne!(*verifier.code(), code);
            let new = verifier.code().clone();
            assert_eq!(attempt(&mut verifier, now, &new), Err(Win32Code::ERROR_ACCESS_DENIED), "the door is shut");
            now += lockout - Duration::from_millis(1);
            assert!(attempt(&mut verifier, now, &new).is_err());
            now += Duration::from_millis(2);
            assert_eq!(attempt(&mut verifier, now, &code), Err(Win32Code::ERROR_ACCESS_DENIED), "the old code is void");
            assert_eq!(attempt(&mut verifier, now, &new), Ok(()));
            lockout *= 2;
        }
    }

    #[test]
    fn outstanding_nonces_are_bounded() {
        let (mut verifier, now) = (JoinVerifier::new().unwrap(), Instant::now());
        for _ in 0..NONCES_MAX * 3 {
            verifier.challenge(now).unwrap();
        }
        assert_eq!(verifier.nonces.len(), NONCES_MAX);
        verifier.challenge(now + NONCE_LIFETIME).unwrap();
        assert_eq!(verifier.nonces.len(), 1);
    }
}
