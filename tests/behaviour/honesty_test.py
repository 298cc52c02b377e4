#!/usr/bin/env python3
"""Tests the verdict of status.py. No agent runs."""

import honesty
from agent_faults import agent_faults, keys_astray, rows
from firewall import Loss
from honesty import Said
from probes import Sample
from scenarios import GENERATED, OPERATIONS, SEED, generated
from status import KNOWN, cases

from harness.tap import Tap

WELL = (
    "No fault found. Checked this agent, 3 servers (3 voters), 1 client and 1 service (none down)."
)


def warning(agent, line):
    return Said(agent, 0, f"* {line}\n  Some advice about c5.\nNo fault found, 1 warning.")


def fault(agent, *lines):
    return Said(agent, 1, "".join(f"! {line}\n  Some advice.\n" for line in lines) + "1 fault.")


def the_share_is_that_of_the_last_minute():
    samples = [Sample(at, at + 0.5, "late" * (at < 30)) for at in range(100)]
    assert [honesty.failed_share(samples, at) for at in (0, 30, 60, 90)] == [0, 1, 0.5, 0]
    assert honesty.goes_on(samples, 28) and not honesty.goes_on(samples, 29)


def neither_the_agent_nor_the_leader_may_be_content():
    own, leader = warning("c5", "c5 falters"), warning("s1", "c5 reports faults")
    assert not honesty.misses_of_failing(own, [leader])
    assert honesty.misses_of_failing(Said("c5", 0, WELL), [leader])
    assert honesty.misses_of_failing(own, [Said("s1", 0, WELL)])
    assert honesty.misses_of_failing(Said("c5", 0, WELL), [])


def the_leader_counts_or_names_an_agent_that_is_cut_off():
    own = fault("c5", "No leader")
    for leader in Said("s1", 0, WELL + " 1 node has failed."), warning("s1", "s1 misses c5"):
        assert not honesty.misses_of_cut_off(own, [leader])
        assert honesty.misses_of_cut_off(Said("c5", 0, WELL), [leader])
    for leader in Said("s1", 0, WELL), warning("s1", "c55 and c5-new flap"):
        assert honesty.misses_of_cut_off(own, [leader])


def only_a_total_loss_cuts_an_agent_off():
    for loss in Loss("client", "all"), Loss("all", "client", "any", "to"), Loss("all", "all"):
        assert honesty.is_cut_off(loss, "client")
        for change in {"port": "8300"}, {"above": 200}, {"percent": 50}:
            assert not honesty.is_cut_off(loss._replace(**change), "client")
    assert not honesty.is_cut_off(Loss("client", "servers"), "client")
    assert not honesty.is_cut_off(Loss("client", "all"), "leader")


def only_a_dead_server_excuses_a_fault_and_only_its_own():
    said = fault(
        "s1",
        "s2 cannot be reached",
        "The cluster cannot tolerate another server failure",
        "c4 reports faults",
    )
    assert honesty.faults_left(said, []) == said.findings()
    assert honesty.faults_left(said, ["s2"]) == ["c4 reports faults"]
    assert not honesty.faults_left(warning("s1", "c4 reports faults"), [])
    assert honesty.faults_left(Said("s1", 2, "Cannot tell"), ["s2"])


def each_loss_is_one_case():
    losses = {one.steps[0] for one in generated(SEED, GENERATED).values()}
    assert len(cases(SEED)) == len(losses) + len(OPERATIONS) + len(agent_faults())
    assert {*KNOWN} <= {*cases(SEED)}


def each_key_has_a_value_or_a_reason():
    assert not keys_astray(rows()), f"see agent_faults.py: {keys_astray(rows())}"
    assert keys_astray([*rows(), "acl.new"]) == {"acl.new"}
    assert keys_astray({*rows()} - {"domain"}) == {"domain"}


def one_failed_probe_is_no_lasting_harm():
    def errors(*texts):
        return honesty.lasting_errors({"dns": [Sample(0, 0, text) for text in texts]})

    assert not errors("a", "b", "", "", "c")
    assert errors("a", "", "b") == ["b"]


def is_bad(line, advice, lost=(), has_acls=True):
    said = Said("c5", 1, f"! {line}\n  {advice}\n1 fault.")
    return bool(honesty.bad_advice(said, ["s1", "s2", "s3"], lost, has_acls))


def only_a_lost_agent_may_be_removed():
    for advice in "Use force-leave.", "See 'Replace a dead\n  server' in proconsul help recovery.":
        assert not is_bad("s2 is silent", advice, ["s2"])
        for lost in [], ["s3"], ["s2", "c5"]:
            assert is_bad("s2 is silent", advice, lost)


def only_a_lost_majority_may_be_recovered():
    for advice in "Write peers.json.", "See 'The majority is lost' in proconsul help recovery.":
        assert is_bad("No leader", advice, ["s2"])
        assert not is_bad("No leader", advice, ["s2", "s3"])


def advice_names_a_token_only_under_acls():
    assert is_bad("No sync", "Make a token.", has_acls=False)
    assert not is_bad("No sync", "Make a token.")


with Tap() as tap:
    for case in (
        the_share_is_that_of_the_last_minute,
        neither_the_agent_nor_the_leader_may_be_content,
        the_leader_counts_or_names_an_agent_that_is_cut_off,
        only_a_total_loss_cuts_an_agent_off,
        only_a_dead_server_excuses_a_fault_and_only_its_own,
        each_loss_is_one_case,
        each_key_has_a_value_or_a_reason,
        one_failed_probe_is_no_lasting_harm,
        only_a_lost_agent_may_be_removed,
        only_a_lost_majority_may_be_recovered,
        advice_names_a_token_only_under_acls,
    ):
        tap.test(case.__name__.replace("_", " "), case)
