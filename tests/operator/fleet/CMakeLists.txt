aspen_program(simulated-members SOURCES simulated_members.cc
  DEPS aspen_auth aspen_base aspen_client aspen_stubs)
aspen_python_test(operator_fleet_test LABEL kube TIMEOUT 600 NEEDS aspen-operator simulated-members
  SCRIPT fleet_test.py --clusters 30 --idle 5 --within 30)
