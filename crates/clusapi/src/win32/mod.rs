//! The parts of the Win32 API that cluster programs and resource libraries use: events, threads, processes, files,
//! timers and services. They are exported with the `quorate_` prefix, so that they collide with nothing.

pub mod child_process;
pub mod command_line;
pub mod compare_string;
pub mod computer_name;
pub mod create_process;
pub mod event;
pub mod file;
pub mod job;
pub mod named_event;
pub mod semaphore;
pub mod service_control;
pub mod system;
pub mod thread;
pub mod timer_queue;
pub mod wait;
