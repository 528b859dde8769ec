"""`python -m symphony_scs` runs the plugin that the package carries."""

import os
import sys

from ._plugin import plugin_command

command = [*plugin_command(), *sys.argv[1:]]
os.execvp(command[0], command)
