//! Identity of one run of the service: its incarnation, and the key with which its resource host signs the release
//! message.

use bytes::Bytes;
use model::Incarnation;
use ring::signature::{Ed25519KeyPair, KeyPair};

pub struct Identity {
    pub incarnation: Incarnation,
    /// Secret signing seed, passed only to the resource host and to a successor.
    pub release_seed: [u8; 32],
    /// Public key, which every node learns from the join command.
    pub release_key: Bytes,
}

impl Identity {
    /// Generates a new identity from the system's random source.
    pub fn generate() -> Result<Identity, getrandom::Error> {
        let mut release_seed = [0u8; 32];
        getrandom::fill(&mut release_seed)?;
        Ok(Identity::from_seed(Incarnation(getrandom::u64()?), release_seed))
    }

    /// Rebuilds an identity, for example after a hand-over.
    pub fn from_seed(incarnation: Incarnation, release_seed: [u8; 32]) -> Identity {
        let pair = Ed25519KeyPair::from_seed_unchecked(&release_seed).expect("any 32 bytes are a seed");
        let release_key = Bytes::copy_from_slice(pair.public_key().as_ref());
        Identity { incarnation, release_seed, release_key }
    }
}
