#!/usr/bin/python3
"""Prints a line `TIME NODE KIND` for the packets that reach the client.

KIND is `arp` for an ARP packet that claims the group's address, `answer` for an IP packet from that address, or the
word that a program in a guest has sent to the report port.
"""

import socket
import time

BRIDGE = "lan"
GROUP_ADDRESS = socket.inet_aton("10.0.0.100")
REPORT_PORT = 9999
# The last byte of a guest's MAC address is the number of its node.
GUEST_MAC_PREFIX = bytes.fromhex("525400")

ETH_P_ALL = 0x0003
ETH_P_IP = 0x0800
ETH_P_ARP = 0x0806


def classify_arp(packet: bytes) -> str | None:
    sender = packet[14:18]
    return "arp" if sender == GROUP_ADDRESS else None


def classify_ip(packet: bytes) -> str | None:
    protocol, source, payload = packet[9], packet[12:16], packet[20:]
    if protocol == socket.IPPROTO_UDP:
        port, length = int.from_bytes(payload[2:4]), int.from_bytes(payload[4:6])
        if port == REPORT_PORT:
            return payload[8:length].decode().strip()
    return "answer" if source == GROUP_ADDRESS else None


def main() -> None:
    # Without a listener, every report would cost its guest an ICMP error.
    listener = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    listener.bind(("10.0.0.254", REPORT_PORT))
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    wire.bind((BRIDGE, 0))
    print(f"{time.time():.6f} client ready", flush=True)
    classifiers = {ETH_P_ARP: classify_arp, ETH_P_IP: classify_ip}
    while True:
        frame = wire.recv(2048)
        source, ethertype, packet = frame[6:12], int.from_bytes(frame[12:14]), frame[14:]
        if not source.startswith(GUEST_MAC_PREFIX) or ethertype not in classifiers:
            continue
        if kind := classifiers[ethertype](packet):
            print(f"{time.time():.6f} n{source[-1]} {kind}", flush=True)


if __name__ == "__main__":
    main()
