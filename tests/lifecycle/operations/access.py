"""Authentication, users and permissions."""
import contextlib
import dataclasses
import time

from client import ROOT_PASSWORD, eventually
from load import GRANTED
from model import Account
from plan import ALL_NODES, RIGHTS, Operation

NAMES = ("ann", "bob")
ANY_PROGRAM = (*Operation.programs, "etcd")


def update(state, **changes):
    state.rights = dataclasses.replace(state.rights, **changes)
    return state.rights


def password(dice):
    return f"{dice.getrandbits(32):08x}"


@contextlib.contextmanager
def changing(run, rights):
    run.model.access.begin(rights, time.monotonic())
    yield
    run.model.access.commit(time.monotonic())


def grant(nodes, name, account):
    """Creates whatever is missing. Only the last effective request changes what the user may do."""
    nodes.request("auth/role/add", done=["already exists"], name=name)
    nodes.request("auth/role/grant", name=name, perm={"permType": account.permission, **GRANTED})
    nodes.request("auth/user/add", done=["already exists"], name=name, password=account.password)
    nodes.request("auth/user/grant", user=name, role=name)


class EnableAuth(Operation):
    weight = 6
    programs = ANY_PROGRAM

    def possible(self, state):
        return not state.rights.enabled

    def draw(self, dice, state):
        self.first = not state.rights.created
        if self.first:
            update(state, users={name: Account(password(dice), "READWRITE") for name in NAMES})
        self.rights = update(state, created=True, enabled=True, epoch=dice.getrandbits(32))
        # The manual asks for the first user to be added while all members are up.
        return {RIGHTS, *ALL_NODES} if self.first else {RIGHTS}

    def apply(self, run):
        nodes = run.nodes
        if self.first:
            for name, account in {"root": Account(ROOT_PASSWORD, "READ"),
                                  **self.rights.users}.items():
                grant(nodes, name, account)
            for i in nodes.members:
                eventually(nodes.roots[i].revision, "a member has the first user")
        with changing(run, self.rights):
            nodes.request("auth/enable")


class DisableAuth(Operation):
    weight = 0.7
    programs = ANY_PROGRAM

    def possible(self, state):
        return state.rights.enabled

    def draw(self, dice, state):
        self.rights = update(state, enabled=False)
        return {RIGHTS}

    def apply(self, run):
        with changing(run, self.rights):
            run.nodes.request("auth/disable")


class ChangeRights(Operation):
    """Sets a user's permission, and creates the user again if it was deleted."""
    weight = 1.5
    programs = ANY_PROGRAM

    def possible(self, state):
        return state.rights.created

    def draw(self, dice, state):
        self.user, self.permission = dice.choice(NAMES), dice.choice(("READ", "WRITE", "READWRITE"))
        old = state.rights.users.get(self.user)
        account = Account(old.password if old else password(dice), self.permission)
        self.rights = update(state, users={**state.rights.users, self.user: account})
        return {RIGHTS}

    def apply(self, run):
        with changing(run, self.rights):
            grant(run.nodes, self.user, self.rights.users[self.user])


class WithdrawRights(Operation):
    weight = 3
    programs = ANY_PROGRAM

    def possible(self, state):
        return any(account.permission for account in state.rights.users.values())

    def draw(self, dice, state):
        users = dict(state.rights.users)
        self.user = dice.choice([name for name in users if users[name].permission])
        self.how = dice.choice(("user/changepw", "user/delete", "user/revoke", "role/revoke",
                                "role/delete"))
        account = users.pop(self.user)
        if self.how == "user/changepw":
            users[self.user] = account._replace(password=password(dice))
        elif self.how != "user/delete":
            users[self.user] = account._replace(permission="")
        self.rights = update(state, users=users)
        return {RIGHTS}

    def apply(self, run):
        name, account = self.user, self.rights.users.get(self.user)
        body = {"user/changepw": {"name": name, "password": account and account.password},
                "user/delete": {"name": name}, "user/revoke": {"name": name, "role": name},
                "role/revoke": {"role": name, **GRANTED}, "role/delete": {"role": name}}[self.how]
        with changing(run, self.rights):
            run.nodes.request(f"auth/{self.how}", done=["not found", "not granted"], **body)
