using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Host;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Checks that help shows commands that can be pasted, the defaults of flags, and everything that a command accepts.</summary>
public sealed class HelpExampleTests
{
    private const string Prompt = "$ consul-fast ";

    [Fact]
    public void Every_command_has_a_valid_usage_example()
    {
        IReadOnlyList<ICommand> all = CommandList.All();
        var errors = new List<string>();
        // Skip commands that exist only to explain why they do nothing.
        foreach (ICommand command in all.Where(static each =>
            each is not CommandGroup && !each.Help.Contains("does nothing", StringComparison.Ordinal)))
        {
            string[] examples = [.. command.Help.Replace("\\\n", "", StringComparison.Ordinal).Split('\n').Select(static line => line.Trim()).Where(static line => line.StartsWith(Prompt, StringComparison.Ordinal))];
            if (!examples.Any(example => example.Contains(command.Name, StringComparison.Ordinal))) errors.Add($"{command.Name}: no example");
            foreach (string example in examples.Where(example => example.StartsWith($"{Prompt}{command.Name}", StringComparison.Ordinal)))
            {
                string[] words = example[(Prompt.Length + command.Name.Length)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
                errors.AddRange(words.Where(static word => word.Length > 1 && word[0] == '-').Select(static word => word.TrimStart('-').Split('=')[0])
                    .Where(flag => !command.FlagNames.Contains(flag)).Select(flag => $"{command.Name}: there is no -{flag}"));
            }
        }

        Assert.Empty(errors);
    }

    [Fact]
    public void Help_uses_the_name_that_the_binary_was_run_by()
    {
        foreach (ICommand command in CommandList.All())
        {
            Assert.StartsWith("Usage: consul-fast ", command.Help, StringComparison.Ordinal);
            string renamed = ProgramName.Substitute(command.Help, ProgramName.Consul);
            Assert.StartsWith($"Usage: consul {command.Name}", renamed, StringComparison.Ordinal);
            Assert.DoesNotContain(Prompt, renamed, StringComparison.Ordinal);
        }

        Assert.Equal(
            "$ consul validate /var/lib/consul-fast a && consul reload && systemctl restart consul-fast b",
            ProgramName.Substitute(
                "$ consul-fast validate /var/lib/consul-fast a && consul-fast reload && systemctl restart consul-fast b", ProgramName.Consul));
    }

    [Theory]
    [InlineData("tls cert create", "days", "Default: 365.")]
    [InlineData("tls cert create", "dc", "Default: \"dc1\".")]
    [InlineData("tls ca create", "days", "Default: 1825.")]
    [InlineData("operator top", "seconds", "Default: 5.")]
    [InlineData("exec", "shell", "Default: true.")]
    [InlineData("agent", "dns-port", "Default: 8600.")]
    [InlineData("agent", "retry-interval", "Default: 30s.")]
    [InlineData("agent", "client", "Default: \"127.0.0.1\".")]
    [InlineData("agent", "config-dir", ".hcl and .json")]
    public void Flag_description_has_its_default_and_accepted_input(string command, string flag, string expected)
    {
        string entry = GetHelp(command).Split("\n\n").Single(paragraph => paragraph.Split('=', '\n')[0] == $"  -{flag}");
        Assert.Contains(expected, entry.Replace("\n     ", " ", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    public void Set_agent_token_lists_every_token_type()
    {
        string help = GetHelp("acl set-agent-token");
        string[] types = ["default", "agent", "dns", "master", "replication", "config_file_service_registration"];
        Assert.All(types, type => Assert.Contains($"\n    {type}", help, StringComparison.Ordinal));
    }

    private static string GetHelp(string name) => CommandList.All().Single(command => command.Name == name).Help;
}
