using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Enforces <c>server_rejoin_age_max</c>: records hourly that the server is running, and rejects a start after too long a downtime. The
/// file is in the Raft directory, so it disappears with the data that it describes.
/// </summary>
internal sealed class LastSeenFile : IAsyncDisposable
{
    private const string Name = "last-seen";

    private static readonly TimeSpan s_interval = TimeSpan.FromHours(1);

    private readonly LineFile _file;
    private readonly TimeProvider _time;
    private readonly ITimer? _timer;

    /// <summary>Starts recording. The Raft directory must exist.</summary>
    public LastSeenFile(AgentConfig config, TimeProvider time, ILogger logger)
    {
        _file = Open(config, logger);
        _time = time;
        // Clear the file without a limit, or its outdated time would block the start once a limit is set again.
        if (config.Server.RejoinAgeMax == TimeSpan.Zero)
        {
            if (_file.Read().Length > 0) _file.Save([]);
            return;
        }

        Save();
        _timer = time.CreateTimer(_ => Save(), null, s_interval, s_interval);
    }

    /// <exception cref="ConfigException">The server has been stopped for too long. The message explains how to continue.</exception>
    public static void Check(AgentConfig config, DateTimeOffset now)
    {
        TimeSpan limit = config.Server.RejoinAgeMax;
        if (limit == TimeSpan.Zero || Open(config, NullLogger.Instance).Read() is not [var line]) return;
        if (!DateTimeOffset.TryParseExact(line, "u", CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset seen)) return;
        if (now - seen <= limit) return;
        throw new ConfigException(
            "refusing to rejoin cluster because server has been offline for more than the configured server_rejoin_age_max "
            + $"({GoDuration.Format(limit)}): it last ran at {line}. Nothing was changed. If the cluster has kept running without this "
            + $"server, move \"{config.Node.DataDir}\" aside and start with an empty data_dir. If the whole cluster was stopped, this "
            + $"data is current: delete only the file \"{ServerStorage.FilePath(config, Name)}\" and start again");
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

    private static LineFile Open(AgentConfig config, ILogger logger) =>
        new(ServerStorage.FilePath(config, Name), (file, ex) => ServerLog.LastSeenNotSaved(logger, file, GoErrors.Reason(ex, file)));

    private void Save() => _file.Save([_time.GetUtcNow().ToString("u", CultureInfo.InvariantCulture)]);
}
