using System.Text;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Runs the command of an <c>exec=</c> entry without a shell, and reads IP addresses from its output.</summary>
internal static class ExecProvider
{
    private const int OutputBytesMax = 1 << 20;
    private const int ErrorBytesMax = 4096;
    private const int ShownWordMax = 100;

    /// <summary>Shorter arguments are unlikely to be secrets, and hiding them would garble error messages.</summary>
    private const int SecretLengthMin = 8;

    public static async Task<List<string>> DiscoverAsync(CloudLookup lookup)
    {
        IReadOnlyList<string> command = lookup.Entry.Command;
        var errors = new TailBuffer(ErrorBytesMax);
        // The timeout takes effect even if the process cannot be started or reaped, as on an unresponsive disk.
        (ProcessEnd end, byte[] output) = await RunAsync(lookup, errors).WaitAsync(lookup.Cancellation).ConfigureAwait(false);
        if (end.Code != 0)
        {
            string status = end.Code > 0 ? $"exit code {end.Code}" : end.ToString();
            throw new DiscoveryException($"executable failed with {status}: {HideArguments(errors.ToString().Trim(), command)}");
        }

        string[] words = Encoding.UTF8.GetString(output).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words.Length == 0) throw new DiscoveryException("executable returned no output to stdout");
        return [.. words.Select(word => ServerDiscovery.FormatAddress(word.Trim('"')) ?? throw InvalidAddress(word, command))];
    }

    private static async Task<(ProcessEnd End, byte[] Output)> RunAsync(CloudLookup lookup, TailBuffer errors)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(lookup.Cancellation);
        var launch = new ProcessLaunch(lookup.Entry.Command) { Output = ProcessOutputMode.Separate };
        using SpawnedProcess process = await lookup.Blocking.RunAsync(() => Start(launch, stop.Token)).ConfigureAwait(false);
        Task errorsRead = errors.FillAsync(process.Errors, stop.Token);
        try
        {
            byte[] content = await CloudHttp.ReadAsync(process.Output, OutputBytesMax, stop.Token).ConfigureAwait(false)
                ?? throw new DiscoveryException($"executable returned more than {OutputBytesMax >> 20} MiB of output");
            await errorsRead.ConfigureAwait(false);
            // A process that has closed its output may keep running, so the kill stays registered until the process is reaped.
            return (await process.ReapAsync().ConfigureAwait(false), content);
        }
        catch
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await errorsRead.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await process.ReapAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Starts the process. Its group is killed synchronously on cancellation, because the agent may exit right after.</summary>
    private static SpawnedProcess Start(ProcessLaunch launch, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        SpawnedProcess process = CurrentPlatform.Processes.Start(launch, out string error) ?? throw new DiscoveryException(error);
        _ = stop.UnsafeRegister(_ => process.Kill(), null);
        return process;
    }

    /// <summary>Hides the arguments that a command quotes in its output, including the values of <c>--name=value</c> options.</summary>
    private static string HideArguments(string text, IReadOnlyList<string> command) => command.Skip(1)
        .SelectMany(static argument => argument.Split('=', 2))
        .Where(static part => part.Length >= SecretLengthMin && part[0] != '-')
        .Aggregate(text, static (result, part) => result.Replace(part, "hidden", StringComparison.Ordinal));

    private static DiscoveryException InvalidAddress(string word, IReadOnlyList<string> command) =>
        new($"executable returned invalid IP address: {string.Concat(HideArguments(word, command).Take(ShownWordMax))}");
}
