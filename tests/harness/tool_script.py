"""Loads tests/lib/tool as a module, for tests that add entries of their own to its cache."""

from importlib.machinery import SourceFileLoader
from types import ModuleType

from harness.programs import ROOT

tool_script = ModuleType("tool")
tool_script.__file__ = ROOT + "/tests/lib/tool"
SourceFileLoader("tool", tool_script.__file__).exec_module(tool_script)
