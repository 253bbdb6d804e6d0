using System.Collections.Concurrent;
using System.Globalization;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>
/// Collects an agent's diagnostics into a directory. A source that fails is reported once and then skipped, while the other sources
/// continue.
/// </summary>
/// <param name="say">Prints progress to the user.</param>
/// <param name="end">Cancelled when the user interrupts. Data collected so far is retained.</param>
internal sealed class DebugCollector(ConsulClient client, string folder, Action<string> say, TimeProvider clock, CancellationToken end)
{
    /// <summary>The time allowed for a request in addition to the requested capture duration.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentQueue<string> _errors = new();

    /// <summary>Captures the static sources and returns the errors.</summary>
    public async Task<IReadOnlyCollection<string>> CaptureStaticAsync(List<DebugSource> sources)
    {
        using var limit = Limit(RequestTimeout);
        await CaptureAsync(sources, folder, limit.Token);
        string[] errors = [.. _errors];
        _errors.Clear();
        return errors;
    }

    /// <summary>Captures until the duration elapses or no sources remain, and returns the errors.</summary>
    public async Task<IReadOnlyCollection<string>> CaptureDynamicAsync(IReadOnlyList<string> targets, TimeSpan duration, TimeSpan interval)
    {
        using var over = Limit(duration);
        using var limit = Limit(duration + RequestTimeout);
        string first = NewFolder();
        List<Task> captures =
        [
            CaptureIntervalsAsync(DebugTargets.PerInterval(targets), first, interval, over.Token, limit.Token),
            CaptureAsync(DebugTargets.Lasting(targets, duration, interval), first, limit.Token),
        ];
        if (targets.Contains(DebugTargets.Logs)) captures.Add(CaptureLogAsync($"{first}/consul.log", over.Token));
        await Task.WhenAll(captures);
        if (end.IsCancellationRequested) _errors.Enqueue("stopping collection due to shutdown signal");
        return _errors;
    }

    private TimeoutSource Limit(TimeSpan time) => new(time, clock, end);

    private async Task CaptureIntervalsAsync(
        List<DebugSource> sources, string first, TimeSpan interval, CancellationToken over, CancellationToken limit)
    {
        if (sources.Count == 0) return;
        using var ticks = new PeriodicTimer(interval);
        say($"Beginning capture interval {TimeText()} (0)");
        try
        {
            for (int round = 0; ; round++)
            {
                await CaptureAsync(sources, round == 0 ? first : NewFolder(), limit);
                if (sources.Count == 0) return;
                say($"Capture successful {TimeText()} ({round})");
                await ticks.WaitForNextTickAsync(over);
            }
        }
        catch (OperationCanceledException)
        {
            // The capture duration has elapsed.
        }
    }

    /// <summary>Captures all sources concurrently and removes the failed ones from the list.</summary>
    private async Task CaptureAsync(List<DebugSource> sources, string target, CancellationToken limit)
    {
        bool[] done = await Task.WhenAll(sources.Select(source => TryCaptureAsync(source, target, limit)));
        for (int i = done.Length - 1; i >= 0; i--)
        {
            if (!done[i]) sources.RemoveAt(i);
        }
    }

    private async Task<bool> TryCaptureAsync(DebugSource source, string target, CancellationToken limit)
    {
        string? error;
        try
        {
            error = await source.CaptureAsync(client, target, limit);
        }
        catch (OperationCanceledException)
        {
            if (end.IsCancellationRequested) return false;
            error = $"{source.Prefix}the agent did not respond to {source.Path} in time";
        }

        if (error is not null) _errors.Enqueue(error);
        return error is null;
    }

    private async Task CaptureLogAsync(string path, CancellationToken over)
    {
        try
        {
            await using FileStream file = File.Create(path);
            Reply reply = await client.MonitorAsync("DEBUG", json: false, Take, over);
            if (reply.Error is null) return;
            _errors.Enqueue(reply.Error);
            File.Delete(path);

            bool Take(ReadOnlyMemory<byte> lines)
            {
                file.Write(lines.Span);
                return true;
            }
        }
        catch (OperationCanceledException)
        {
            // The capture duration has elapsed.
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            _errors.Enqueue(GoErrors.File("write", path, ex));
        }
    }

    /// <summary>Creates the timestamped directory for the current interval.</summary>
    private string NewFolder() =>
        Directory.CreateDirectory($"{folder}/{DateTimeOffset.UtcNow.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture)}").FullName;

    /// <summary>Formats the current time as Consul does: <c>2026-11-23 03:07:57.7974923 +0000 UTC</c>.</summary>
    private static string TimeText()
    {
        DateTimeOffset now = ProcessTimeZone.GetHostNow(TimeProvider.System);
        TimeZoneInfo zone = ProcessTimeZone.Host;
        string offset = now.ToString("zzz", CultureInfo.InvariantCulture).Replace(":", "", StringComparison.Ordinal);
        string name = zone.IsDaylightSavingTime(now) ? zone.DaylightName : zone.StandardName;
        if (name == TimeZoneInfo.Utc.StandardName) name = "UTC";
        return $"{now.ToString("yyyy-MM-dd HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture)} {offset} {name}";
    }
}
