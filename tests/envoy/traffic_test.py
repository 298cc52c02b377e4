#!/usr/bin/env python3
"""Requests from a sidecar with the oldest Envoy to sidecars with the newest."""

from types import SimpleNamespace

from stage import NEWEST, OLDEST, Instance, answers, fetch, main


def prepare(stage):
    stage.entry("service-defaults", "api", Protocol="http")
    mesh = SimpleNamespace(
        web=Instance(stage, "web", ["db", "api"]).start(OLDEST),
        db=Instance(stage, "db").start(NEWEST),
        api=Instance(stage, "api").start(NEWEST),
    )
    for instance in vars(mesh).values():
        instance.envoy.wait_until_ready()
    return mesh


def tcp(stage, mesh):
    """TCP passes once an intention allows it"""
    assert fetch(mesh.web.to["db"])[0] == 0
    stage.allow("web", "db")
    answers(mesh.web.to["db"], (200, "db"))


def http(stage, mesh):
    """so does HTTP"""
    assert fetch(mesh.web.to["api"])[0] != 200
    stage.allow("web", "api")
    answers(mesh.web.to["api"], (200, "api"))


def redirect(stage, mesh):
    """a redirect brings its cluster before the route, and takes the old one away after it"""
    stage.entry("service-defaults", "next", Protocol="http")
    Instance(stage, "next").start(OLDEST).envoy.wait_until_ready()
    stage.allow("web", "next")
    stage.entry("service-resolver", "api", Redirect={"Service": "next"})
    while (got := fetch(mesh.web.to["api"])) == (200, "api"):
        pass
    assert got == (200, "next"), got


if __name__ == "__main__":
    main((tcp, http, redirect), prepare)
