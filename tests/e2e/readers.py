"""Starts a reader of the configuration for each connection, as systemd does.

usage: readers.py SOCKET COMMAND...
"""

import os
import socket
import subprocess
import sys


def main() -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(sys.argv[1])
        listener.listen()
        os.chmod(sys.argv[1], 0o660)
        while True:
            connection, _ = listener.accept()
            with connection:
                subprocess.Popen(sys.argv[2:], stdin=connection)


main()
