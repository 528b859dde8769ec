"""psi.py PEOPLE SHARED: OpenMined PSI counts the people on both sides. Prints its CPU time in ms."""
import sys
import time

import private_set_intersection.python as psi

people, shared = map(int, sys.argv[1:])
ours = [f"person{i}@example.org" for i in range(people)]
theirs = [f"person{i}@example.org" for i in range(people - shared, 2 * people - shared)]

began = time.process_time()
client, server = psi.client.CreateWithNewKey(False), psi.server.CreateWithNewKey(False)
setup = server.CreateSetupMessage(0.0, people, theirs, psi.DataStructure.RAW)
found = client.GetIntersectionSize(setup, server.ProcessRequest(client.CreateRequest(ours)))
took = time.process_time() - began

assert found == shared, found
print(1000 * took)
