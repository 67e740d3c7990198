//! Properties shared by the types that run a program and check its health.

use model::property::Property;
use model::property::Range::Within;
use model::property::row::{dword, text};

/// The code with which a resource fails for its health check. `apply` reads it.
pub const HEALTH_CHECK_FAILED: model::Win32Code = model::Win32Code::ERROR_RESOURCE_NOT_AVAILABLE;

pub const HEALTH_CHECK: Property = text(
    "HealthCheck",
    "health check: http://127.0.0.1:8080/health, tcp://127.0.0.1:5432, or a command that exits with status 0 when healthy",
);
pub const HEALTH_CHECK_TIMEOUT: Property =
    dword("HealthCheckTimeout", 5_000, Within(1, 3_600_000), "timeout for the health check").unit("ms");
pub const STARTUP_TIME: Property =
    dword("StartupTime", 100, Within(0, 3_600_000), "how long it must run before it counts as online").unit("ms");
