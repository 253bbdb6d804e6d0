using System.Diagnostics;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.State;

/// <summary>
/// HashiCorp Consul's FSM as a standalone process that applies the entries sent to it. Built from the Consul source directory named by
/// <c>CONSUL_FAST_PEER_SOURCE</c>.
/// </summary>
internal sealed class PeerStateMachine : IDisposable
{
    public const string Name = "consul-source";
    private const string Variable = "CONSUL_FAST_PEER_SOURCE";

    /// <summary>The prefix of the result of a chunked command.</summary>
    private const string Whole = "{\"Response\":";

    /// <summary>A cold build compiles most of Consul.</summary>
    private static readonly TimeSpan s_buildDeadline = TimeSpan.FromMinutes(10);

    private static readonly Lazy<string> s_program = new(Build);

    private readonly Process _process = Process.Start(
        new ProcessStartInfo(s_program.Value) { RedirectStandardInput = true, RedirectStandardOutput = true })!;

    /// <summary>The reason the FSM is unavailable, or null if it is available.</summary>
    public static string? Missing => Directory.Exists(Source) ? null : $"{Variable} names no folder";

    private static string? Source => Environment.GetEnvironmentVariable(Variable);

    /// <summary>Applies an entry.</summary>
    /// <returns>
    /// The result as JSON, <c>error:</c> followed by the error message, or <c>fatal</c> if the server would have crashed.
    /// </returns>
    public string Apply(LogEntry entry)
    {
        string result = Query($"{entry.Index} {entry.Term} {Convert.ToHexString(entry.Data.Span)} {Convert.ToHexString(entry.Extensions.Span)}");
        if (result.StartsWith("fatal ", StringComparison.Ordinal)) return "fatal";
        if (result.StartsWith(Whole, StringComparison.Ordinal)) result = result[Whole.Length..^1];
        return result.StartsWith("error ", StringComparison.Ordinal) ? "error: " + JsonSerializer.Deserialize<string>(result[6..]) : result;
    }

    /// <summary>Takes a snapshot and returns its state stream.</summary>
    public byte[] Save() => Convert.FromHexString(Query("snapshot"));

    /// <summary>Restores the state from a snapshot.</summary>
    public void Restore(byte[] stream) => Assert.Equal("null", Query($"restore {Convert.ToHexString(stream)}"));

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private string Query(string line)
    {
        _process.StandardInput.WriteLine(line);
        return _process.StandardOutput.ReadLine() ?? throw new InvalidOperationException($"it ended at: {line}");
    }

    /// <summary>Builds the program. Its single file is added with a Go overlay, so the source tree is not modified.</summary>
    private static string Build()
    {
        string folder = Leftovers.NewFolder("statemachine");
        string program = Path.Combine(folder, "statemachine");
        string overlay = Path.Combine(folder, "overlay.json");
        string code = Path.Combine(AppContext.BaseDirectory, "Go", "statemachine", "main.go");
        var replaced = new Dictionary<string, string> { [Path.Combine(Source!, "statemachine", "main.go")] = code };
        File.WriteAllText(overlay, JsonSerializer.Serialize(new { Replace = replaced }));
        var start = new ProcessStartInfo("go", ["build", "-mod=vendor", "-overlay", overlay, "-o", program, "./statemachine"])
        {
            RedirectStandardError = true,
            WorkingDirectory = Source,
        };
        using Process process = Process.Start(start)!;
        Task<string> error = process.StandardError.ReadToEndAsync();
        if (!process.WaitForExit(s_buildDeadline)) process.Kill();
        process.WaitForExit();
        return process.ExitCode == 0 ? program : throw new InvalidOperationException($"it does not build:\n{error.Result}");
    }
}
