// Numbers and addresses in few bytes, for the leader's tables with an entry for each task. These bytes are never stored
// or sent. Each take_ function REQUIRES what its append_ function wrote, and removes that from `rest`. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace skein::plan {

void append_packed_number(std::uint64_t number, std::string& out);  // seven bits a byte
std::uint64_t take_packed_number(std::string_view& rest);

// An address and a flag, `mark`. "10.0.1.2/24" takes five bytes; other texts are kept as they are.
void append_packed_address(std::string_view cidr, bool mark, std::string& out);
bool is_marked_address(std::string_view rest);
std::string take_packed_address(std::string_view& rest);

}  // namespace skein::plan
