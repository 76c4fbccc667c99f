// DNS messages as far as the sandboxes' server reads and writes them, over ldns. Pure functions on bytes.
//
// What is malformed has no question and gets no answer. Source: RFC 1035, RFC 6891 (size of UDP answers).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

inline constexpr std::uint32_t kDnsTtl = 5;  // seconds: tasks come and go

struct DnsQuestion {
  enum class Kind : unsigned char { address, address6, pointer, other };
  Kind kind = Kind::other;
  std::string name;      // without the last dot
  Ipv4 pointed;          // kind pointer, if the name is one of an IPv4 address
  std::string pointed6;  // or of an IPv6 one
  std::size_t room = 0;  // bytes that an answer by UDP may have
};

enum class DnsOutcome : unsigned char { answered, no_such_name, failed };

std::optional<DnsQuestion> dns_question(const std::string& query);

// Answers to `query`: addresses (of either family), or the name pointed to ("no such name" if it cannot be one in the
// DNS). An answer that exceeds `room` (0: a message by TCP) has the first records and is marked as truncated.
std::string dns_answer(const std::string& query, DnsOutcome outcome, const std::vector<std::string>& addresses,
                       const std::string& pointed_name, std::size_t room);

}  // namespace skein::mesh
