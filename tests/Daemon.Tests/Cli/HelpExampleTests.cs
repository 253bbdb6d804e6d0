using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Host;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Checks that every command's help has a usage example, and that examples use only existing flags.</summary>
public sealed class HelpExampleTests
{
    private const string Prompt = "$ consul ";

    [Fact]
    public void Every_command_has_a_valid_usage_example()
    {
        IReadOnlyList<ICommand> all = CommandList.All();
        var faults = new List<string>();
        // Skip commands that exist only to explain why they do nothing.
        foreach (ICommand command in all.Where(static each =>
            each is not CommandGroup && each.Name != "agent" && !each.Help.Contains("does nothing", StringComparison.Ordinal)))
        {
            string[] examples = [.. command.Help.Split('\n').Select(static line => line.Trim()).Where(static line => line.StartsWith(Prompt, StringComparison.Ordinal))];
            if (!examples.Any(example => example.Contains(command.Name, StringComparison.Ordinal))) faults.Add($"{command.Name}: no example");
            foreach (string example in examples.Where(example => example.StartsWith($"{Prompt}{command.Name}", StringComparison.Ordinal)))
            {
                string[] words = example[(Prompt.Length + command.Name.Length)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
                faults.AddRange(words.Where(static word => word.Length > 1 && word[0] == '-').Select(static word => word.TrimStart('-').Split('=')[0])
                    .Where(flag => !command.FlagNames.Contains(flag)).Select(flag => $"{command.Name}: there is no -{flag}"));
            }
        }

        Assert.Empty(faults);
    }
}
