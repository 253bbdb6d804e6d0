using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// Records hourly that the server is running, for <c>server_rejoin_age_max</c>. The file is in the Raft directory, so it disappears with
/// the data that it describes.
/// </summary>
internal sealed class LastSeenFile(AgentConfig config, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private const string Name = "last-seen";

    private static readonly TimeSpan s_interval = TimeSpan.FromHours(1);

    private readonly LineFile _file =
        new(ServerStorage.FilePath(config, Name), (file, ex) => ServerLog.LastSeenNotSaved(logger, file, GoErrors.Reason(ex, file)));

    private ITimer? _timer;

    /// <summary>Enforces a limit that the operator has set. <see cref="AbsenceGuard"/> enforces the default.</summary>
    /// <exception cref="ConfigException">The server has been stopped for too long. The message explains how to continue.</exception>
    public static void Check(AgentConfig config, TimeProvider time)
    {
        if (!config.Server.RejoinAgeMaxIsConfigured || ReadIfTooOld(config, time) is not { } seen) return;
        throw new ConfigException(
            "refusing to rejoin cluster because server has been offline for more than the configured server_rejoin_age_max "
            + $"({GoDuration.Format(config.Server.RejoinAgeMax)}): it last ran at {seen:u}. Nothing was changed. If the cluster has kept "
            + $"running without this server, move \"{config.Node.DataDir}\" aside and start with an empty data_dir. If the whole cluster "
            + $"was stopped, this data is current: delete only the file \"{ServerStorage.FilePath(config, Name)}\" and start again");
    }

    /// <summary>Returns when the server last ran, if that is longer ago than the limit.</summary>
    public static DateTimeOffset? ReadIfTooOld(AgentConfig config, TimeProvider time) =>
        config.Server.RejoinAgeMax > TimeSpan.Zero
        && new LineFile(ServerStorage.FilePath(config, Name), static (_, _) => { }).Read() is [var line]
        && DateTimeOffset.TryParseExact(line, "u", CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset seen)
        && time.GetUtcNow() - seen > config.Server.RejoinAgeMax ? seen : null;

    /// <summary>Starts recording. The Raft directory must exist.</summary>
    public void Start()
    {
        // Clear the file without a limit, or its outdated time would block the start once a limit is set again.
        if (config.Server.RejoinAgeMax == TimeSpan.Zero)
        {
            if (_file.Read().Length > 0) _file.Save([]);
            return;
        }

        Save();
        _timer = time.CreateTimer(_ => Save(), null, s_interval, s_interval);
    }

    public async ValueTask DisposeAsync()
    {
        if (_timer is not null)
        {
            await _timer.DisposeAsync();
            Save();
        }

        await _file.Flushed;
    }

    private void Save() => _file.Save([time.GetUtcNow().ToString("u", CultureInfo.InvariantCulture)]);
}
