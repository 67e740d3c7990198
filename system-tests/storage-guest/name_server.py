#!/usr/bin/env python3
"""name_server.py LISTEN ADDRESS: answers every DNS query for an IPv4 address with ADDRESS, and others with nothing."""

import socket
import struct
import sys

HEADER = 12
TYPE_A = b"\0\1"

with socket.socket(type=socket.SOCK_DGRAM) as server:
    server.bind((sys.argv[1], 53))
    while True:
        query, resolver = server.recvfrom(512)
        question = query[HEADER : query.index(0, HEADER) + 5]
        is_known = question[-4:-2] == TYPE_A
        record = struct.pack("!HHHIH", 0xC000 | HEADER, 1, 1, 60, 4) + socket.inet_aton(sys.argv[2])
        header = query[:2] + struct.pack("!5H", 0x8180, 1, is_known, 0, 0)
        server.sendto(header + question + record * is_known, resolver)
