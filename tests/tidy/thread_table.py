"""The mutexes, starts of threads and sleeps that rules_threads.py allows: for each file how many, and why.

The tables only get shorter. docs/dev/design/threads.md says what to use instead.
"""
from typing import Dict, Tuple

Table = Dict[str, Tuple[int, str]]

MUTEXES: Table = {
    "actors/agent/network_attachments.h": (1, "requests wait for the leader's answers"),
    "actors/base/commit_signal.h": (1, "followers of the log wait for commits"),
    "actors/base/log_line_queue.h": (1, "passes lines from an actor to a request"),
    "actors/base/peer_table.h": (1, "Raft writes, and requests read"),
    "actors/base/run_queue.h": (1, "the runnable actors, in place of the mutex of CAF's scheduler"),
    "actors/base/spare_actors.h": (1, "a free list of all services; an owner would cost two messages for each use"),
    "actors/manager/log_disk.cpp": (1, "the queue of the log's background thread"),
    "actors/manager/past/replay_total.h": (1, "the threads of a replay add their results"),
    "actors/manager/past/segment_backfill.h": (1, "the queue of its thread"),
    "actors/node_actors_shared.h": (1, "requests read what joining and leaving replace"),
    "actors/node_system.cpp": (2, "the parts that a change of role replaces, and the order of its notifications"),
    "actors/rehearsal/simulated_nodes.cpp": (1, "sessions and heartbeats use the same nodes"),
    "netmesh/base/event_loop.h": (1, "the queue of posted work"),
    "netmesh/kernel/nft_process.cpp": (1, "one process serves the meshes of all threads"),
    "netmesh/proxy/proxy_client.h": (1, "other threads ask whether the connection has failed"),
    "runtime/access/access_log.h": (1, "every request adds to the queue and draws on the budgets"),
    "runtime/api/streams/node_notices.h": (1, "recent notices and their followers"),
    "runtime/attempts/attempts.h": (1, "work on any thread writes markers and takes turns"),
    "runtime/containers/container_table.h": (1, "the executor writes, and requests read"),
    "runtime/containers/exec_table.h": (1, "requests and the event loop change the processes"),
    "runtime/containers/files/known_volumes.h": (1, "the leader changes the places that requests read"),
    "runtime/containers/files/volumes.h": (1, "requests and the executor change the volumes"),
    "runtime/containers/networks/node_networks.h": (1, "the networks and their file"),
    "runtime/containers/processes/health_checks.h": (1, "a check's end, its time limit and its start meet"),
    "runtime/containers/task_pulls.h": (1, "a stop cancels a task's pull from outside the task's lane"),
    "runtime/control/submit_stream.h": (1, "gRPC's threads read commands while actors add outcomes"),
    "runtime/event_stream/line_batch.h": (1, "followers share the lines that the first one formats"),
    "runtime/http/server.cpp": (1, "the connections, which enter and leave on their own threads"),
    "runtime/identity/node_identity.h": (1, "one change of the key files at a time"),
    "runtime/images/registry/shared_pulls.h": (1, "callers join a pull in progress and wait for its lines"),
    "runtime/images/store/content.h": (1, "changes, leases and collection exclude each other"),
    "runtime/node/node_catalog.h": (1, "actors, the event loop and reloads change what is reported"),
    "runtime/proof/log_heads.h": (1, "the file of the heads that were signed"),
    "runtime/swarm/role_driver.h": (1, "the role machine takes one input at a time"),
    "runtime/system/gate.h": (1, "shared type"),
    "runtime/system/published.h": (1, "shared type"),
    "runtime/system/queue.h": (1, "shared type"),
    "runtime/system/watched.h": (1, "shared type"),
    "runtime/system/work_pool.h": (2, "shared types: WorkPool and Lanes"),
    "runtime/wire/grpc_peer_wire.h": (1, "Raft, sessions and incoming calls all name peers"),
    "runtime/wire/peer_link.h": (1, "Raft sends while gRPC's threads finish writes"),
    "runtime/wire/revocations.h": (1, "read for each message; a copy for each change would grow with the cluster"),
    "runtime/wire/send_line.h": (1, "actors send while gRPC's threads finish writes"),
    "runtime/wire/session_credit.h": (1, "actors return credit while gRPC's threads use it"),
    "runtime/wire/unauthenticated_connections.h":
        (1, "the listener adds connections, and each call of a node removes one"),
}

THREADS: Table = {
    "actors/base/caf_system.h": (1, "CAF keeps a reference in each thread that spawns an actor"),
    "actors/manager/log_disk.cpp": (1, "snapshots and packing must not delay appends"),
    "actors/manager/past/log_replay.cpp": (1, "replays parts of the log in parallel"),
    "actors/manager/past/segment_backfill.h": (1, "long work at low priority"),
    "actors/rehearsal/simulated_nodes.cpp": (1, "the heartbeats of a rehearsal"),
    "netmesh/base/event_loop.cpp": (1, "the event loop"),
    "runtime/grpc/call_queue.cpp": (1, "gRPC's completion queue has no descriptor to wait on"),
    "runtime/images/archive/byte_pipe.cpp": (1, "the writer, which begins and ends with its pipe"),
    "runtime/system/work_pool.cpp": (2, "the threads of all pools, and on_scratch_thread()"),
}

SLEEPS: Table = {
    "actors/rehearsal/simulated_nodes.cpp": (1, "the period of heartbeats"),
    "netmesh/kernel/applier.cpp": (1, "polls until new ports of a bridge forward"),
    "netmesh/proxy/proxy_process.cpp": (2, "polls for the removal of its folder, and for the end of the process"),
    "runtime/containers/processes/cgroups.cpp": (1, "the freezer of cgroup v1 has no notification"),
    "runtime/containers/processes/crun.cpp": (1, "the kernel does not report that another's child stops or calls exec"),
}

ALLOWED = {"mutexes": MUTEXES, "threads": THREADS, "sleeps": SLEEPS}
