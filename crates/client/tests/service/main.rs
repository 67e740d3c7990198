//! Tests of the client against a scripted fake service, over real sockets.

mod calls;
mod fake_service;
mod waiting;
