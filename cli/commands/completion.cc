#include <fmt/format.h>

#include "cli/framework/command.h"
#include "cli/framework/output.h"

namespace penstock::cli {

namespace {

// bash cuts words at ':' and '=' too, so the line is cut anew, and the answers as it cuts them.
constexpr std::string_view kBash = R"sh(_penstock() {
  local line=${COMP_LINE:0:COMP_POINT} words answer word kept
  read -a words <<<"$line"
  [[ $line == *[^\\][[:space:]] ]] && words+=("")
  word=${words[${#words[@]} - 1]}
  kept=${word%"${word##*[:=]}"}
  COMPREPLY=()
  while IFS= read -r answer; do
    case $answer in
      :0) compopt -o default 2>/dev/null ;;
      :4) ;;
      *) answer=${answer%%$'\t'*}; printf -v answer %q "${answer#"$kept"}"; COMPREPLY+=("$answer") ;;
    esac
  done < <(penstock __complete "${words[@]}" 2>/dev/null)
}
complete -F _penstock PROGRAMS
)sh";

constexpr std::string_view kZsh = R"sh(#compdef PROGRAMS
_penstock() {
  local -a lines
  lines=("${(@f)$(penstock __complete "${(@Q)words[1,CURRENT]}" 2>/dev/null)}")
  if [[ $lines[-1] == :0 ]]; then
    compset -P '--*='
    _files
    return
  fi
  lines=("${(@)lines[1,-2]//\\/\\\\}")
  lines=("${(@)lines//:/\\:}")
  lines=("${(@)lines/$'\t'/:}")
  _describe penstock lines
}
if [[ $funcstack[1] == _penstock ]]; then _penstock; else compdef _penstock PROGRAMS; fi
)sh";

constexpr std::string_view kFish = R"sh(function __penstock
  set -l word (commandline -ct)
  set -l lines (penstock __complete (commandline -opc) "$word" 2>/dev/null)
  if test "$lines[-1]" = :0
    __fish_complete_path "$word"
  else if set -q lines[2]
    printf '%s\n' $lines[1..-2]
  end
end
for program in PROGRAMS
  complete -c $program -f -a '(__penstock)'
end
)sh";

base::Result<int> run_completion(const Options& options) {
  const std::string& shell = options.positional().front();
  std::string script(shell == "bash" ? kBash : shell == "zsh" ? kZsh : shell == "fish" ? kFish : "");
  if (script.empty())
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("unsupported shell '{}': expected bash, zsh or fish", shell));
  std::string programs = "penstock";
  for (const Command* command : all_commands()) {
    if (!command->tool_name.empty()) programs += fmt::format(" {0} {0}.sh", command->tool_name);
  }
  for (std::size_t at; (at = script.find("PROGRAMS")) != std::string::npos;) script.replace(at, 8, programs);
  write_output(script);
  return 0;
}

}  // namespace

extern const Command completion_command;
const Command completion_command = {
    .name = "completion",
    .tool_name = "",
    .summary = "Print a shell completion script.",
    .synopsis = "bash|zsh|fish",
    .details =
        "Put penstock on the PATH, then add one of these lines to your shell's startup file:\n"
        "  source <(penstock completion bash)\n"
        "  source <(penstock completion zsh)      # after compinit\n"
        "  penstock completion fish | source\n\n"
        "To enable completion for `kubectl penstock`, put kubectl_complete-penstock on the PATH.",
    .options = {},
    .run = run_completion,
    .arguments = "bash|zsh|fish",
};

}  // namespace penstock::cli
