using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>Messages about keeping the servers of different clusters apart.</summary>
internal static partial class AdmissionLog
{
    [LoggerMessage(5330, LogLevel.Error, "this server is fenced: error=\"{Error}\"")]
    public static partial void Fenced(ILogger logger, string error);

    [LoggerMessage(5331, LogLevel.Information, "this server is no longer fenced, and serves requests again")]
    public static partial void Unfenced(ILogger logger);

    [LoggerMessage(5332, LogLevel.Error, "failed to save the history of Raft members: path={Path} error={Error}")]
    public static partial void HistoryNotSaved(ILogger logger, string path, string error);

    [LoggerMessage(5385, LogLevel.Error, "not joining Raft with a newer Consul server: error=\"{Error}\"")]
    public static partial void NewerConsulFound(ILogger logger, string error);

    [LoggerMessage(5386, LogLevel.Error, "leaving the gossip pool, because its servers run Consul 1.11 or later and this server cannot "
        + "join their Raft cluster; stop this agent, and migrate by snapshot (see docs/operate/migrate-other-routes.md)")]
    public static partial void Excluded(ILogger logger);
}
