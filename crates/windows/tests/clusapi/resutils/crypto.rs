//! Tests the cluster crypto providers: encryption, decryption and key rotation.

use crate::fixture::*;
use clusapi::boundary::{Fail, Win32Result};
use clusapi::session::Cluster;
use clusapi::session::access::Access;
use std::ptr::{null, null_mut};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, PCWSTR, w};

const RSA_AES: u32 = 24;
const CREATE: u32 = 1;

fn open(resource: &str, key: Option<&str>, kind: u32, flags: u32) -> Result<HCLUSCRYPTPROVIDER, WIN32_ERROR> {
    use_as_local();
    let (resource, provider) = (HSTRING::from(resource), c"Any Provider".as_ptr().cast());
    // SAFETY: strings are NUL-terminated.
    let opened = unsafe {
        match key {
            None => OpenClusterCryptProvider(&resource, provider, kind, flags),
            Some(key) => OpenClusterCryptProviderEx(&resource, &HSTRING::from(key), provider, kind, flags),
        }
    };
    if opened.0 == 0 { Err(last_error()) } else { Ok(opened) }
}

/// Runs a call that allocates its output. Returns a copy of the output and frees the original.
fn take_output(call: impl FnOnce(*mut *mut u8, *mut u32) -> u32) -> Result<Vec<u8>, u32> {
    let (mut output, mut size) = (null_mut(), 77);
    match call(&raw mut output, &raw mut size) {
        0 => {}
        code => {
            assert!(output.is_null());
            return Err(code);
        }
    }
    // SAFETY: the call returned an allocation of `size` bytes.
    unsafe {
        assert!(!output.is_null());
        let bytes = std::slice::from_raw_parts(output, size as usize).to_vec();
        assert_eq!(FreeClusterCrypt(output.cast()), 0);
        Ok(bytes)
    }
}

fn encrypt(provider: HCLUSCRYPTPROVIDER, data: &[u8]) -> Result<Vec<u8>, u32> {
    // SAFETY: the output pointers are valid.
    take_output(|output, size| unsafe { ClusterEncrypt(provider, data, output, size) })
}

fn decrypt(provider: HCLUSCRYPTPROVIDER, data: &[u8]) -> Result<Vec<u8>, u32> {
    // SAFETY: the output pointers are valid.
    take_output(|output, size| unsafe { ClusterDecrypt(provider, data.as_ptr(), data.len() as u32, output, size) })
}

/// Connects to one node through the Rust client, for operations that WSFC has no function for.
fn node(number: u32) -> Cluster {
    Cluster::connect(Some(&socket(number).to_string()), Access::All).expect("it is there")
}

/// Rotates the cluster key. Returns true if every node can unseal the new generation.
fn rotate() -> bool {
    let rotated = node(1).query(async |client| client.rotate_key().await).expect("rotated");
    rotated.missing.is_empty()
}

fn decrypt_on(number: u32, resource: &str, sealed: &[u8]) -> Win32Result<Vec<u8>> {
    node(number).query(async |client| {
        let container = client.crypt_container(resource, "Default", "", RSA_AES, false).await?;
        client.decrypt(&container, sealed).await
    })
}

#[test]
fn decryption_needs_the_same_container_and_intact_data() {
    let group = group("Encrypting");
    let (one, other) = (resource(group, "Encrypting 1"), resource(group, "Encrypting 2"));
    assert_eq!(open("Encrypting 1", None, RSA_AES, 0), Err(ERROR_FILE_NOT_FOUND), "without the flag none is made");
    let first = open("Encrypting 1", None, RSA_AES, CREATE).expect("made");
    let again = open("encrypting 1", None, RSA_AES, 0).expect("there by now");
    let named = open("Encrypting 1", Some("Named"), RSA_AES, CREATE).expect("made");
    let elsewhere = open("Encrypting 2", None, RSA_AES, CREATE).expect("made");
    for data in [&b""[..], b"secret", &[7; 100_000]] {
        let sealed = encrypt(first, data).expect("encrypted");
        assert!(data.is_empty() || !sealed.windows(data.len()).any(|part| part == data));
        assert_eq!(decrypt(first, &sealed).as_deref(), Ok(data));
        assert_eq!(decrypt(again, &sealed).as_deref(), Ok(data));
        assert_eq!(decrypt(named, &sealed), Err(ERROR_INVALID_DATA.0));
        assert_eq!(decrypt(elsewhere, &sealed), Err(ERROR_INVALID_DATA.0));
    }
    let sealed = encrypt(first, b"secret").expect("encrypted");
    for at in 0..sealed.len() {
        let mut changed = sealed.clone();
        changed[at] ^= 0x40;
        assert_eq!(decrypt(first, &changed), Err(ERROR_INVALID_DATA.0), "byte {at}");
    }
    assert_eq!(decrypt(first, &sealed[..sealed.len() - 1]), Err(ERROR_INVALID_DATA.0));
    assert_eq!(decrypt(first, b"x"), Err(ERROR_INVALID_DATA.0));
    assert_eq!(decrypt(first, b""), Err(ERROR_INVALID_PARAMETER.0));
    // SAFETY: handles are open.
    unsafe {
        assert_eq!(DeleteClusterResource(one), 0);
        assert_eq!(encrypt(first, b"x"), Err(ERROR_RESOURCE_NOT_AVAILABLE.0));
        assert_eq!(decrypt(first, &sealed), Err(ERROR_RESOURCE_NOT_AVAILABLE.0), "its keys went with it");
        for provider in [first, again, named, elsewhere] {
            assert_eq!(CloseClusterCryptProvider(provider), 0);
            assert_eq!(CloseClusterCryptProvider(provider), ERROR_INVALID_HANDLE.0);
        }
        assert_eq!(encrypt(first, b"x"), Err(ERROR_INVALID_HANDLE.0));
        assert_eq!((DeleteClusterResource(other), DeleteClusterGroup(group)), (0, 0));
    }
}

#[test]
fn all_nodes_decrypt_after_key_rotation() {
    let group = group("Rotated");
    let owner = resource(group, "Rotated Resource");
    let provider = open("Rotated Resource", None, RSA_AES, CREATE).expect("made");
    let before = encrypt(provider, b"before").expect("encrypted");
    let generation = |sealed: &[u8]| u32::from_be_bytes(sealed[4..8].try_into().expect("four bytes"));
    crate::services::wait_until("all nodes to have the key", || rotate().then_some(()));
    let after = encrypt(provider, b"after").expect("encrypted");
    assert!(generation(&after) > generation(&before));
    assert_eq!(decrypt(provider, &before).as_deref(), Ok(&b"before"[..]));
    for node in 1..=3 {
        let data = [(&before, &b"before"[..]), (&after, b"after")];
        for (sealed, expected) in data {
            let opened = crate::services::wait_until("the node to have the key", || {
                match decrypt_on(node, "Rotated Resource", sealed) {
                    Err(Fail(code)) if code.number() == ERROR_CLUSTER_NODE_NOT_READY.0 => None,
                    result => Some(result),
                }
            });
            assert_eq!(opened.as_deref(), Ok(expected), "node {node}");
        }
    }
    // SAFETY: handles are open.
    unsafe {
        assert_eq!(CloseClusterCryptProvider(provider), 0);
        assert_eq!((DeleteClusterResource(owner), DeleteClusterGroup(group)), (0, 0));
    }
}

#[test]
fn provider_needs_existing_resource_and_known_type() {
    let group = group("Provided");
    let owner = resource(group, "Provided Resource");
    assert_eq!(open("No Such Resource", None, RSA_AES, CREATE), Err(ERROR_RESOURCE_NOT_FOUND));
    assert_eq!(open("No Such Resource", Some("x"), RSA_AES, CREATE), Err(ERROR_RESOURCE_NOT_FOUND));
    for kind in [0, 7, 11, 19, 25, u32::MAX] {
        assert_eq!(open("Provided Resource", None, kind, CREATE), Err(ERROR_INVALID_PARAMETER), "{kind}");
        assert_eq!(open("Provided Resource", Some("x"), kind, CREATE), Err(ERROR_INVALID_PARAMETER), "{kind}");
    }
    assert_eq!(open("Provided Resource", None, RSA_AES, 2), Err(ERROR_INVALID_PARAMETER));
    assert_eq!(open("Provided Resource", Some("a\\b"), RSA_AES, CREATE), Err(ERROR_INVALID_PARAMETER));
    // SAFETY: strings are NUL-terminated, and null is rejected or ignored.
    unsafe {
        assert_eq!(OpenClusterCryptProvider(PCWSTR::null(), null(), RSA_AES, CREATE).0, 0);
        assert_eq!(last_error(), ERROR_INVALID_PARAMETER);
        let unnamed = OpenClusterCryptProviderEx(w!("Provided Resource"), PCWSTR::null(), null(), 1, CREATE);
        assert_ne!(unnamed.0, 0);
        assert_eq!(ClusterEncrypt(unnamed, b"x", null_mut(), null_mut()), ERROR_INVALID_PARAMETER.0);
        let mut output = null_mut();
        assert_eq!(ClusterDecrypt(unnamed, b"x".as_ptr(), 1, &raw mut output, null_mut()), ERROR_INVALID_PARAMETER.0);
        assert_eq!(FreeClusterCrypt(null()), 0);
        for handle in [0, 77, cluster().0] {
            let bogus = HCLUSCRYPTPROVIDER(handle);
            assert_eq!(CloseClusterCryptProvider(bogus), ERROR_INVALID_HANDLE.0);
            let (mut output, mut size) = (null_mut(), 0);
            assert_eq!(ClusterEncrypt(bogus, b"x", &raw mut output, &raw mut size), ERROR_INVALID_HANDLE.0);
            assert_eq!(ClusterDecrypt(bogus, b"x".as_ptr(), 1, &raw mut output, &raw mut size), ERROR_INVALID_HANDLE.0);
        }
        assert_eq!(CloseClusterCryptProvider(unnamed), 0);
        assert_eq!((DeleteClusterResource(owner), DeleteClusterGroup(group)), (0, 0));
    }
}
