using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Dns;

/// <summary>Debian programs that send or forward DNS queries.</summary>
internal sealed class DnsProgram : IDisposable
{
    public const string Dig = "bind9-dnsutils";
    public const string Dnsmasq = "dnsmasq-base";
    public const string Unbound = "unbound";
    public const string HaProxy = "haproxy";

    private static readonly Dictionary<string, string> s_files = new()
    {
        [Dig] = "/usr/bin/dig",
        [Dnsmasq] = "/usr/sbin/dnsmasq",
        [Unbound] = "/usr/sbin/unbound",
        [HaProxy] = "/usr/sbin/haproxy",
    };

    private readonly Process _process;

    private DnsProgram(string package, string folder, string[] words)
    {
        _process = Process.Start(new ProcessStartInfo(s_files[package], words) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Leftovers.NoteProcess(folder, _process.Id);
        Output = new ProcessOutput(_process);
    }

    public ProcessOutput Output { get; }

    /// <summary>Returns the reason the package's program is unavailable, or null if it is available.</summary>
    public static string? Missing(string package) =>
        !s_files.TryGetValue(package, out string? file) ? $"unknown peer {package}" : File.Exists(file) ? null : $"{package} is not installed";

    /// <summary>Starts a server, which is killed on dispose.</summary>
    /// <param name="folder">The directory the server writes to.</param>
    public static DnsProgram Start(string package, string folder, params string[] words) => new(package, folder, words);

    /// <summary>Runs <c>dig</c> against a loopback port.</summary>
    public static Task<string> DigAsync(int port, params string[] words) =>
        RunAsync(s_files[Dig], ["@127.0.0.1", "-p", $"{port}", "+timeout=5", "+tries=3", .. words]);

    /// <summary>Runs a program to completion and returns its output.</summary>
    public static async Task<string> RunAsync(string file, params string[] words)
    {
        using Process process = Process.Start(new ProcessStartInfo(file, words) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Task<string> error = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync();
        using var deadline = new CancellationTokenSource(Until.Deadline);
        await process.WaitForExitAsync(deadline.Token);
        return output + await error;
    }

    public void Dispose()
    {
        if (!_process.HasExited) _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }
}
