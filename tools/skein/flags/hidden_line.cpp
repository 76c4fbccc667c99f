#include "tools/skein/flags/hidden_line.h"

#include <termios.h>
#include <unistd.h>

#include <istream>
#include <ostream>

namespace skein::cli {

std::string read_line(Terminal& console, const Printable& question) {
  console.out << question << std::flush;
  std::string line;
  std::getline(console.in, line);
  return line;
}

std::string read_hidden_line(Terminal& console, const Printable& question) {
  termios before{};
  const bool terminal = ::tcgetattr(STDIN_FILENO, &before) == 0;
  if (terminal) {
    termios silent = before;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
  }
  std::string line = read_line(console, question);
  if (terminal) {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    console.out << '\n';
  }
  return line;
}

}  // namespace skein::cli
