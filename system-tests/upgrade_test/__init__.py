"""The modules of system-tests/upgrade."""
