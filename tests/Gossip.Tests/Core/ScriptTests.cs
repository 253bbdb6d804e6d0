using System.Runtime.CompilerServices;
using System.Text;
using Consul.Fast.Gossip.Tests.Core.Fakes;

namespace Consul.Fast.Gossip.Tests.Core;

/// <summary>
/// Runs scenarios from text files: lines starting with <c>&gt;</c> are commands, each followed by its expected trace. Set
/// <c>UPDATE_SNAPSHOTS=1</c> to regenerate the traces, then review the diff.
/// </summary>
public sealed class ScriptTests
{
    public static TheoryData<string> Scripts() => [.. Directory.GetFiles(Folder(), "*.txt").Select(path => Path.GetFileName(path)!).Order()];

    [Theory]
    [MemberData(nameof(Scripts))]
    public void Scenario_produces_the_expected_trace(string script)
    {
        string path = Path.Combine(Folder(), script);
        string expected = File.ReadAllText(path);
        string actual = Run(expected);
        if (Environment.GetEnvironmentVariable("UPDATE_SNAPSHOTS") == "1") File.WriteAllText(path, actual);
        else Assert.Equal(expected, actual);
    }

    private static string Run(string script)
    {
        ScriptFixture fixture = new();
        StringBuilder actual = new();
        foreach (string line in script.TrimEnd('\n').Split('\n'))
        {
            if (line.StartsWith("> ", StringComparison.Ordinal))
            {
                actual.Append(line).Append('\n');
                string trace = fixture.Run(line[2..]);
                if (trace.Length > 0) actual.Append(trace).Append('\n');
            }
            else if (line.Length == 0 || line.StartsWith('#'))
            {
                actual.Append(line).Append('\n');
            }
        }

        return actual.ToString();
    }

    private static string Folder([CallerFilePath] string path = "") => Path.Combine(Path.GetDirectoryName(path)!, "Scripts");
}
