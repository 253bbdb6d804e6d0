using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The id of the cluster that this server's Raft log belongs to. It is kept beside the log, so that a server can name its cluster
/// before it contacts any other, and stays for as long as the log exists, whatever snapshot is restored. Thread safe.
/// </summary>
/// <param name="file">Where it is kept; null for in memory.</param>
internal sealed class ClusterIdentity(string? file, ILogger logger)
{
    private const string FileName = "cluster-id";

    /// <summary>The first three groups of an id stay through recoveries, the fourth counts them, the last is random.</summary>
    private const int LineLength = 19;
    private const int CountLength = 4;

    private readonly Lock _gate = new();
    private volatile string _id = Read(file);
    private volatile string _successor = "";

    /// <summary>Empty while the cluster has none, on a server without log, and on a client.</summary>
    public string Id => _id;

    /// <summary>This process has met a server of the cluster that went on without this one.</summary>
    public bool IsGivenUp => Follows(_successor, _id);

    /// <summary>Raised when the id becomes known, and when another takes its place.</summary>
    public event Action? Learned;

    public static ClusterIdentity Of(AgentConfig config, ILogger logger)
    {
        bool isKept = config.Server.Enabled && !config.Node.DevMode && config.Node.DataDir.Length > 0;
        return new ClusterIdentity(isKept ? Path.Combine(config.Node.DataDir, "raft", FileName) : null, logger);
    }

    public static string NewId() => Guid.NewGuid().ToString("D");

    /// <summary>An id for this cluster to go on with, by which those that are left behind know what has happened.</summary>
    public string NextId()
    {
        string id = _id, fresh = NewId();
        return TryCount(id, out ushort count) && count < ushort.MaxValue
            ? $"{id[..LineLength]}{count + 1:x4}{fresh[(LineLength + CountLength)..]}" : fresh;
    }

    /// <summary>Notes the id that another server names.</summary>
    public void Meet(string other)
    {
        if (Follows(other, _id)) _successor = other;
    }

    /// <summary>Takes over the id of the log; a later one is ignored.</summary>
    public void Learn(string id)
    {
        lock (_gate)
        {
            if (_id.Length > 0) return;
            Write(id);
            _id = id;
        }

        Learned?.Invoke();
    }

    /// <summary>
    /// The cluster goes on without some of its servers: under another id, those can do no harm should they come back.
    /// </summary>
    public void Replace(string id)
    {
        lock (_gate)
        {
            if (_id == id) return;
            Write(id);
            _id = id;
        }

        Learned?.Invoke();
    }

    /// <summary>The log is gone or was never there: the stored id is void.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            if (_id.Length == 0) return;
            if (file is not null) File.Delete(file);
            _id = "";
        }
    }

    private static bool Follows(string later, string earlier) =>
        TryCount(later, out ushort laterCount) && TryCount(earlier, out ushort earlierCount) && laterCount > earlierCount
        && later.AsSpan().StartsWith(earlier.AsSpan(0, LineLength));

    private static bool TryCount(string id, out ushort count)
    {
        count = 0;
        return Guid.TryParseExact(id, "D", out _)
            && ushort.TryParse(id.AsSpan(LineLength, CountLength), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out count);
    }

    /// <summary>A malformed id counts as none: the log has it again.</summary>
    private static string Read(string? file)
    {
        if (file is null || !File.Exists(file)) return "";
        string text = File.ReadAllText(file).Trim();
        return Guid.TryParseExact(text, "D", out _) ? text : "";
    }

    private void Write(string id)
    {
        if (file is null) return;
        try
        {
            AtomicFile.Write(file, Encoding.ASCII.GetBytes(id), durable: true);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            PoolLog.ClusterIdNotKept(logger, file, GoErrors.Reason(fault, file));
        }
    }
}
