using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>A program that prints addresses or credentials. Errors quote its stderr, but never its stdout.</summary>
/// <param name="name">Names the program in errors.</param>
/// <param name="secrets">The arguments and variable values, which are hidden if the program quotes them.</param>
internal sealed class CloudProgram(string name, ProcessLaunch launch, IReadOnlyList<string> secrets)
{
    private const int OutputBytesMax = 1 << 20;
    private const int ErrorBytesMax = 4096;

    /// <summary>Shorter arguments are unlikely to be secrets, and hiding them would garble error messages.</summary>
    private const int SecretLengthMin = 8;

    /// <summary>Advice for the error if the program cannot be started.</summary>
    public string InstallHint { get; init; } = "";

    /// <summary>Runs the program, and returns its stdout.</summary>
    /// <exception cref="DiscoveryException">The program failed or timed out.</exception>
    public async Task<byte[]> ReadAsync(CloudLookup lookup)
    {
        TimeSpan time = lookup.Environment.StallTimeout;
        using var timeout = new CancellationTokenSource(time, lookup.Environment.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(lookup.Cancellation, timeout.Token);
        var errors = new TailBuffer(ErrorBytesMax);
        try
        {
            // The timeout takes effect even if the process cannot be started or reaped, as on an unresponsive disk.
            (ProcessEnd end, byte[] output) = await RunAsync(lookup, errors, limit.Token).WaitAsync(limit.Token).ConfigureAwait(false);
            if (end.Code == 0) return output;
            limit.Token.ThrowIfCancellationRequested();
            string status = end.Code > 0 ? $"exit code {end.Code}" : end.ToString();
            throw new DiscoveryException($"{name} failed with {status}: {HideSecrets(errors.ToString().Trim())}");
        }
        catch (OperationCanceledException) when (!lookup.Cancellation.IsCancellationRequested)
        {
            throw new DiscoveryException($"{name} timed out after {GoDuration.Format(time)}");
        }
    }

    /// <inheritdoc cref="ReadAsync"/>
    public async Task<DataNode> ReadJsonAsync(CloudLookup lookup) =>
        JsonTree.Parse(await ReadAsync(lookup).ConfigureAwait(false)) ?? throw new DiscoveryException($"{name} returned no JSON object");

    /// <summary>Hides the secrets in the program's output, including the values of <c>--name=value</c> options.</summary>
    public string HideSecrets(string text) => secrets
        .SelectMany(static secret => secret.Split('=', 2))
        .Where(static part => part.Length >= SecretLengthMin && part[0] != '-')
        .Aggregate(text, static (result, part) => result.Replace(part, "hidden", StringComparison.Ordinal));

    private async Task<(ProcessEnd End, byte[] Output)> RunAsync(CloudLookup lookup, TailBuffer errors, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using SpawnedProcess process = await lookup.Blocking.RunAsync(() => Start(stop.Token)).ConfigureAwait(false);
        Task errorsRead = errors.FillAsync(process.Errors, stop.Token);
        try
        {
            byte[] content = await CloudHttp.ReadAsync(process.Output, OutputBytesMax, progress: null, stop.Token).ConfigureAwait(false)
                ?? throw new DiscoveryException($"{name} returned more than {OutputBytesMax >> 20} MiB of output");
            await errorsRead.ConfigureAwait(false);
            // A process that has closed its output may keep running, so the kill stays registered until the process is reaped.
            return (await process.ReapAsync().ConfigureAwait(false), content);
        }
        catch
        {
            // A cancellation ends the reads before it reaches the registered kill, and a reaped process's group cannot be killed.
            process.Kill();
            await stop.CancelAsync().ConfigureAwait(false);
            await errorsRead.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await process.ReapAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Starts the process. Its group is killed synchronously on cancellation, because the agent may exit right after.</summary>
    private SpawnedProcess Start(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        SpawnedProcess process = CurrentPlatform.Processes.Start(launch with { Output = ProcessOutputMode.Separate }, out string error)
            ?? throw new DiscoveryException(InstallHint.Length == 0 ? error : $"{error}; {InstallHint.ReplaceLineEndings(" ")}");
        _ = stop.UnsafeRegister(_ => process.Kill(), null);
        return process;
    }
}
