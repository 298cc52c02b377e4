"""Relays requests to an agent, so that a test can act just before one of them."""

import contextlib
import socket
import socketserver
import threading


@contextlib.contextmanager
def relay(agent, sign, action):
    """Yields an address that leads to the agent, and calls `action` before a request with `sign`.

    The request is dropped if the action returns true. If it returns bytes, they are the answer.
    """

    def pump(source, sink, is_request):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if is_request and sign in data and (answer := action()):
                    if isinstance(answer, bytes):
                        source.sendall(answer)
                    break
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.create_connection((agent.address, 8500)) as far:
                back = threading.Thread(target=pump, args=(far, self.request, False))
                back.start()
                pump(self.request, far, True)
                back.join()

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()
