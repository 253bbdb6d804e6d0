using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>An Envoy sidecar that <c>connect envoy</c> starts, killed on dispose.</summary>
internal sealed class EnvoyProgram : IDisposable
{
    public const string Name = "envoy";

    private const string Variable = "CONSUL_FAST_PEER_ENVOY";

    private readonly Process _process;

    public EnvoyProgram(Agent agent, string service)
    {
        string[] words =
        [
            "connect", "envoy", $"-http-addr={agent.HttpAddress}", $"-sidecar-for={service}", $"-envoy-binary={Binary}",
            $"-admin-bind=127.0.0.1:{Ports.Free()}", "--", "--concurrency", "1",
        ];
        _process = Process.Start(
            new ProcessStartInfo(ProgramFile.FullPath, words) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Leftovers.NoteProcess(agent.Folder, _process.Id);
        Output = new ProcessOutput(_process);
    }

    /// <summary>The reason why Envoy is unavailable, or null if it is available.</summary>
    public static string? Missing => File.Exists(Binary) ? null : $"{Variable} does not name an Envoy binary";

    public ProcessOutput Output { get; }

    private static string? Binary => Environment.GetEnvironmentVariable(Variable);

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }
}
