#!/usr/bin/python3
"""Upgrades a mesh of 19.1.0 under traffic, and then adds the first transparent proxies."""

import rolling_meshes

from harness.envoys import no_complaints
from harness.rolling_upgrades import RELEASE_19_1
from harness.transparent_mesh import FAILS
from harness.waits import soon, wait_for


def mixed_servers(mesh):
    """the same holds with servers of both releases, which refuse the mode transparent"""
    rolling_meshes.check_refusal(mesh, Mode="transparent")


def check_transparent(mesh, name, agent):
    mesh.allow(name, "shop")
    pod = mesh.pod(name, agent)
    address = wait_for("the address of shop", lambda: agent.dig("+short", "shop.virtual.consul"))
    soon(lambda: pod.call(address), "shop")
    mesh.allow(name, "shop", "deny")
    soon(lambda: pod.call(address), FAILS)


def transparent(mesh):
    """a transparent proxy at a client then reaches a service that 19.1.0 has registered"""
    check_transparent(mesh, "web", mesh.clients[0])


def without_agent(mesh):
    """so does a proxy without an agent"""
    check_transparent(mesh, "db", mesh.follower())


STEPS = (
    rolling_meshes.starts,
    rolling_meshes.client_first,
    mixed_servers,
    rolling_meshes.client_last,
    transparent,
    without_agent,
    rolling_meshes.nothing_lost,
    no_complaints,
    rolling_meshes.nothing_drained,
)

rolling_meshes.main(RELEASE_19_1, STEPS)
