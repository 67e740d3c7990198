"""The modules of system-tests/upgrade and system-tests/upgrade-older."""
