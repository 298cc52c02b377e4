"""Waits for a condition, for a value, or for a cluster that is ready."""

from acls import soon
from settling import Readiness, settle
from waiting import TRANSIENT, NotYet, Unanswered, wait_for

__all__ = ["NotYet", "Readiness", "TRANSIENT", "Unanswered", "settle", "soon", "wait_for"]
