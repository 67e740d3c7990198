#!/usr/bin/env python3
"""socket_relay.py FROM TO: relays connections between two Unix sockets. A name that starts with @ is an abstract one, which
exists only in one network namespace."""

import socket
import sys
import threading


def address(name: str) -> str:
    return "\0" + name[1:] if name.startswith("@") else name


def copy(source: socket.socket, target: socket.socket) -> None:
    try:
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        target.close()


listener = socket.socket(socket.AF_UNIX)
listener.bind(address(sys.argv[1]))
listener.listen()
while True:
    client, _ = listener.accept()
    server = socket.socket(socket.AF_UNIX)
    server.connect(address(sys.argv[2]))
    for ends in ((client, server), (server, client)):
        threading.Thread(target=copy, args=ends, daemon=True).start()
