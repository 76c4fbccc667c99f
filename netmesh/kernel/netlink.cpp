#include "netmesh/kernel/netlink.h"

#include <net/if.h>
#include <netlink/errno.h>
#include <netlink/genl/ctrl.h>
#include <netlink/handlers.h>
#include <sys/ioctl.h>

#include <exception>

namespace skein::mesh {
namespace {

constexpr int kBufferBytes = 1 << 20;
// libnl allocates a buffer for each datagram. An acknowledgement has a short head, and may repeat the request.
constexpr std::size_t kDumpDatagramBytes = std::size_t{256} << 10;
constexpr std::size_t kAckHeadBytes = 1024;
constexpr int kDumpAttempts = 10;

Refusal refusal_of(int error) {
  const int code = error < 0 ? -error : error;
  Errc errc = Errc::fault;
  if (code == NLE_OBJ_NOTFOUND || code == NLE_NODEV) errc = Errc::not_found;
  if (code == NLE_EXIST) errc = Errc::already_exists;
  return Refusal{errc, nl_geterror(error)};
}

int on_object(nl_msg* message, void* each) {
  (*static_cast<const std::function<void(nlmsghdr*)>*>(each))(nlmsg_hdr(message));
  return NL_OK;
}

}  // namespace

Message::Message(int type, int flags) : message_{nlmsg_alloc_simple(type, NLM_F_REQUEST | flags)} {
  CHECK(message_ != nullptr, "out of memory");
}

Message& Message::put(int type, const std::string& text) {
  CHECK(nla_put_string(message_.get(), type, text.c_str()) == 0);
  return *this;
}

Message& Message::put_bytes(int type, const std::string& bytes) {
  CHECK(nla_put(message_.get(), type, static_cast<int>(bytes.size()), bytes.data()) == 0);
  return *this;
}

Message& Message::put_u8(int type, std::uint8_t value) {
  CHECK(nla_put_u8(message_.get(), type, value) == 0);
  return *this;
}

Message& Message::put_u16(int type, std::uint16_t value) {
  CHECK(nla_put_u16(message_.get(), type, value) == 0);
  return *this;
}

Message& Message::put_u32(int type, std::uint32_t value) {
  CHECK(nla_put_u32(message_.get(), type, value) == 0);
  return *this;
}

Message& Message::nest(int type, const std::function<void(Message&)>& inside) {
  nlattr* start = nla_nest_start(message_.get(), type);
  CHECK(start != nullptr);
  inside(*this);
  nla_nest_end(message_.get(), start);
  return *this;
}

Result<Netlink> Netlink::open(int protocol) {
  Netlink netlink{nl_socket_alloc()};
  CHECK(netlink.socket_ != nullptr, "out of memory");
  nl_sock* socket = netlink.socket_.get();
  if (const int error = nl_connect(socket, protocol); error < 0) return refusal_of(error);
  nl_socket_set_buffer_size(socket, kBufferBytes, kBufferBytes);
  return netlink;
}

Result<int> Netlink::family(const char* name) {
  const int number = genl_ctrl_resolve(socket_.get(), name);
  if (number < 0) return refusal_of(number);
  return number;
}

Result<void> unless(Errc allowed, Result<void> result) {
  if (!result && result.refusal().code == allowed) return {};
  return result;
}

Result<void> Netlink::request(const Message& message) {
  nl_socket_set_msg_buf_size(socket_.get(), nlmsg_hdr(message.get())->nlmsg_len + kAckHeadBytes);
  nlmsg_get(message.get());  // nl_send_sync gives one reference up
  const int error = nl_send_sync(socket_.get(), message.get());
  if (error < 0) return refusal_of(error);
  return {};
}

Result<void> Netlink::transact(std::initializer_list<const Message*> batch) {
  std::string datagram;
  for (const Message* message : batch) {
    const nlmsghdr* const head = nlmsg_hdr(message->get());
    datagram.append(reinterpret_cast<const char*>(head), NLMSG_ALIGN(head->nlmsg_len));
  }
  nl_socket_disable_seq_check(socket_.get());
  int error = nl_sendto(socket_.get(), datagram.data(), datagram.size());
  if (error >= 0) error = nl_wait_for_ack(socket_.get());
  if (error < 0) return refusal_of(error);
  return {};
}

Result<void> Netlink::dump(const Message& message, const std::function<void(nlmsghdr*)>& each) {
  nl_sock* socket = socket_.get();
  nl_socket_set_msg_buf_size(socket, kDumpDatagramBytes);
  nl_socket_modify_cb(socket, NL_CB_VALID, NL_CB_CUSTOM, on_object, const_cast<std::function<void(nlmsghdr*)>*>(&each));
  int error = -NLE_DUMP_INTR;
  for (int attempt = 0; attempt < kDumpAttempts && error == -NLE_DUMP_INTR; ++attempt) {
    nlmsg_hdr(message.get())->nlmsg_seq = NL_AUTO_SEQ;
    error = nl_send_auto(socket, message.get());
    if (error >= 0) error = nl_recvmsgs_default(socket);
  }
  nl_socket_modify_cb(socket, NL_CB_VALID, NL_CB_DEFAULT, nullptr, nullptr);
  if (error < 0) return refusal_of(error);
  return {};
}

Result<void> Netlink::ask(const Message& message, const std::function<void(nlmsghdr*)>& take) {
  if (auto answered = dump(message, take); !answered) return answered;
  if (const int error = nl_wait_for_ack(socket_.get()); error < 0) return refusal_of(error);
  return {};
}

Result<int> Netlink::index_of(const std::string& link) const {
  ifreq request{};
  const bool fits = link.copy(request.ifr_name, IFNAMSIZ - 1) == link.size();
  if (!fits || ::ioctl(nl_socket_get_fd(socket_.get()), SIOCGIFINDEX, &request) != 0)
    return Refusal{Errc::not_found, "no interface " + link};
  return request.ifr_ifindex;
}

std::string Netlink::name_of(int index) const {
  ifreq request{};
  request.ifr_ifindex = index;
  return ::ioctl(nl_socket_get_fd(socket_.get()), SIOCGIFNAME, &request) == 0 ? request.ifr_name : "";
}

}  // namespace skein::mesh
