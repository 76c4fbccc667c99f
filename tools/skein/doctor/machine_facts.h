// MachineFacts: what of a machine decides whether Skein works well on it, as machine_reader.h reads it.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/wire/enroll/manager_path.h"

namespace skein::cli {

// A port that Skein needs and that a program listens on.
struct TakenPort {
  std::string port;     // "2377/tcp"
  std::string program;  // "dockerd"
};

// How packets get to another node.
struct NodePath {
  std::string node, address;
  PacketPath packets;
  // Those of containers, by VXLAN: tried if this is a manager, and a task with a published port runs there.
  bool loses_vxlan = false;
};

// What came of real connections through this machine (paths/forward_probe.h).
struct Forwarding {
  bool was_tried = false;     // not if the daemon has made no bridges yet
  bool is_on = true;          // ip_forward
  bool leads_out = true;      // from containers to other machines
  bool leads_in = true;       // from other machines to published ports
  bool leads_across = false;  // from one of the machine's other networks to another one
};

// Where forwarded packets may be dropped. This explains a failed connection, and proves nothing.
struct OtherFirewalls {
  bool has_firewalld = false;
  std::vector<std::string> dropping_chains;  // of nftables, with the policy drop: "inet filter forward"
  std::vector<std::string> other_chains;     // with the policy accept
  bool has_user_rules = false;               // in DOCKER-USER
};

struct DataDisk {
  std::string folder;
  std::string write_error;  // empty: a file could be written
  std::uint64_t free_bytes = UINT64_MAX, total_bytes = 0;
  double flush_ms = 0;  // of a small write, median
};

struct NodeCertificate {
  enum class State : std::uint8_t { usable, expired, not_yet_valid, invalid };  // usable also: there is none
  State state = State::usable;
  std::string detail;  // the time at which it ends or begins, or why it is invalid
};

struct MachineFacts {
  bool has_overlayfs = true, has_vxlan = true, has_ipvs = true, has_wireguard = true;
  std::vector<std::string> missing_controllers;  // cgroup controllers that limits of containers need: "memory"
  Forwarding forwarding;
  OtherFirewalls firewalls;
  std::vector<TakenPort> taken_ports;
  bool clock_is_synchronised = true;
  DataDisk disk;
  NodeCertificate certificate;
  std::uint64_t inotify_instances = 0;
  bool has_name_server = true;
  std::string missing_namespaces;  // the folder in which the daemon's were looked for, to try VXLAN; empty: found
  std::vector<NodePath> paths;     // to the other nodes of the swarm, if this is a manager
  std::uint32_t data_path_port = 4789;
  std::vector<ManagerPath> managers;  // the other ones of the swarm, or the one that this machine is to join
};

}  // namespace skein::cli
