"""Runs probes again and again, each in a thread of its own."""

import threading
import traceback


class Repeater:
    """on_failure() gets the traceback of a function that has raised, and so runs no more."""

    def __init__(self, on_failure):
        self.on_failure, self.stopping, self.threads = on_failure, threading.Event(), []

    def repeat(self, pause, run, *arguments):
        def loop():
            try:
                while not self.stopping.wait(pause):
                    run(*arguments)
            except Exception:
                self.on_failure(traceback.format_exc())

        self.threads.append(threading.Thread(target=loop, daemon=True))
        self.threads[-1].start()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(30)
