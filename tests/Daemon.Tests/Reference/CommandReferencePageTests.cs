using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Host;
using static Consul.Fast.Daemon.Tests.Reference.ReferencePage;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Generates <c>commands.md</c> from the command list and the help texts.</summary>
public sealed partial class CommandReferencePageTests
{
    private const string Page = "commands.md";

    private static readonly ICommand[] s_commands = [.. CommandList.All().OrderBy(static command => command.Name, StringComparer.Ordinal)];

    [Fact]
    public void Page_is_up_to_date() => Verify(
        Page,
        "## All commands\n\n" + FormatList(s_commands.Where(static command => GetParent(command).Length == 0))
        + string.Concat(s_commands.Select(FormatCommand)));

    [Fact]
    public void Every_connection_flag_is_documented()
    {
        string introduction = ReadIntroduction(Page);
        AssertNone(
            s_commands.SelectMany(GetConnectionFlags).Where(flag => !introduction.Contains($"`{flag}`", StringComparison.Ordinal)),
            $"Add these flags to the table \"Connection flags\" in docs/reference/{Page}.");
    }

    private static string FormatCommand(ICommand command)
    {
        string heading = $"{(GetParent(command).Length == 0 ? "##" : "###")} {command.Name}\n\n{command.Synopsis.TrimEnd('.')}.\n\n";
        string subcommands = FormatList(s_commands.Where(other => GetParent(other) == command.Name));
        if (command is CommandGroup) return heading + subcommands;
        string[] flags = [.. GetConnectionFlags(command)];
        string optional = string.Join(" and ", flags.Intersect(["-datacenter", "-stale"]).Select(static flag => $"`{flag}`"));
        string connection = flags.Length == 0 ? ""
            : $"Also accepts the [connection flags](#connection-flags){(optional.Length == 0 ? "" : ", including " + optional)}.\n\n";
        return $"{heading}```text\n{ConnectionSection().Replace(command.Help, "")}\n```\n\n{connection}{subcommands}";
    }

    private static string FormatList(IEnumerable<ICommand> commands) => Table(
        ["command", "purpose"], commands.Select(static command => new[] { Link($"`{command.Name}`", command.Name), command.Synopsis }));

    private static string GetParent(ICommand command) => command.Name[..Math.Max(command.Name.LastIndexOf(' '), 0)];

    private static IEnumerable<string> GetConnectionFlags(ICommand command) =>
        FlagName().Matches(ConnectionSection().Match(command.Help).Value).Select(static match => match.Groups[1].Value);

    /// <summary>Matches the help section that all client commands share, up to the next section title.</summary>
    [GeneratedRegex(@"\n\nHTTP API Options\n.*?(?=\n\n\S|\z)", RegexOptions.Singleline)]
    private static partial Regex ConnectionSection();

    [GeneratedRegex(@"^  (-[\w-]+)", RegexOptions.Multiline)]
    private static partial Regex FlagName();
}
