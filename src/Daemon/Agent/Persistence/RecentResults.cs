using System.Collections.Concurrent;
using System.Security.Cryptography;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>A check's status, and what it applies to.</summary>
/// <param name="Fingerprint">Identifies the check's definition and its service.</param>
/// <param name="TtlExpires">When the TTL from the check's registration ends, in Unix seconds; 0 for other kinds of checks.</param>
/// <param name="IsTrusted">Whether the agent stopped for a planned restart, which gives no reason to doubt the status.</param>
internal sealed record RecentResult(string Fingerprint, string Status, long TtlExpires, bool IsTrusted);

/// <summary>
/// Carries the status of all checks over a quick restart of the agent. The file is rewritten when a status or a definition changes, not
/// when a check runs, and its modification time shows when the agent last ran. It is never synced, because it does not outlive a reboot.
/// Thread safe.
/// </summary>
internal sealed class RecentResults : IAsyncDisposable
{
    public const string FileName = "check-results.json";

    /// <summary>How long an agent can be down and still trust its results.</summary>
    internal static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_touchInterval = TimeSpan.FromSeconds(10);

    private readonly string _path;
    private readonly LocalState _state;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LogThrottle _failures;
    private readonly string _bootId = CurrentPlatform.Host.ReadBootId() ?? "";
    private readonly WorkQueue _queue = new("check-results");
    private readonly CoalescedWork _save;
    private readonly ConcurrentDictionary<string, (string Fingerprint, long TtlExpires)> _definitions = new(StringComparer.Ordinal);
    private volatile Dictionary<string, RecentResult> _loaded = [];
    private IDisposable? _subscription;
    private volatile ITimer? _timer;
    private volatile bool _isRestartPlanned;

    /// <summary>The file's content, empty if there is no file; null if unknown. Used only on the queue.</summary>
    private byte[]? _written;
    private bool _isClosed;

    public RecentResults(string dataDirectory, LocalState state, TimeProvider time, ILogger logger)
    {
        (_path, _state, _time, _logger) = (Path.Combine(dataDirectory, FileName), state, time, logger);
        _failures = LogThrottle.OnChange(time);
        _save = new CoalescedWork(_queue, () => Guard(Save));
    }

    /// <summary>Reads the results of the previous process, if it ran on this boot of the host until a moment ago.</summary>
    public void Load() => Guard(() =>
    {
        if (StateFiles.TryRead(_path) is not { } content) return;
        TimeSpan age = _time.GetUtcNow() - File.GetLastWriteTimeUtc(_path);
        // A file from the future means that the clock was set back, so its age is unknown.
        if (age < -s_touchInterval || age > AgeMax + s_touchInterval || age.TotalSeconds > CurrentPlatform.Host.ReadUptime()) return;
        _loaded = PersistedJson.ReadResults(content, _bootId);
    });

    /// <summary>Returns the loaded result of a check whose definition has not changed, or null.</summary>
    public RecentResult? Find(HealthCheck check, CheckType definition) =>
        _loaded.GetValueOrDefault(check.CheckId) is { } found && found.Fingerprint == GetFingerprint(check, definition) ? found : null;

    /// <summary>Records the definition that a check runs with.</summary>
    public void Track(HealthCheck check, CheckType definition, long ttlExpires)
    {
        _definitions[check.CheckId] = (GetFingerprint(check, definition), ttlExpires);
        if (_timer is not null) _save.Request();
    }

    public void Forget(string checkId)
    {
        if (_definitions.TryRemove(checkId, out _) && _timer is not null) _save.Request();
    }

    /// <summary>Discards the loaded results, and keeps the file up to date from now on. Call it when all checks are registered.</summary>
    public void Start()
    {
        _loaded = [];
        _subscription = _state.OnHealthChanged(_save.Request);
        _timer = _time.CreateTimer(_ => _save.Request(), null, TimeSpan.Zero, s_touchInterval);
    }

    /// <summary>Marks the results that the agent saves when it stops. The next process removes the mark when it starts.</summary>
    public void MarkRestartPlanned() => _isRestartPlanned = true;

    public async ValueTask DisposeAsync()
    {
        if (_timer is null) return;
        _subscription?.Dispose();
        await _timer.DisposeAsync();
        await _queue.RunAsync(() =>
        {
            Guard(Save);
            _isClosed = true;
        });
    }

    private static string GetFingerprint(HealthCheck check, CheckType definition)
    {
        CheckType probe = definition with { CheckId = check.CheckId, ServiceId = check.ServiceId, Status = "", Token = "" };
        return Convert.ToHexStringLower(SHA256.HashData(JsonBytes.Encode(writer => RecordJson.Write(writer, probe))), 0, 16);
    }

    private void Guard(Action access)
    {
        try
        {
            access();
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            _written = null;
            string error = GoErrors.Reason(ex);
            if (_failures.ShouldLog(error)) _logger.CheckResultsNotPersisted(_path, error);
        }
    }

    private void Save()
    {
        if (_isClosed) return;
        byte[] content = _definitions.IsEmpty ? [] : PersistedJson.Write(_bootId, ListResults());
        if (_written is null || !content.AsSpan().SequenceEqual(_written))
        {
            if (content.Length > 0) Replace(content);
            else if (File.Exists(_path)) File.Delete(_path);
            _written = content;
        }

        if (content.Length > 0) File.SetLastWriteTimeUtc(_path, _time.GetUtcNow().UtcDateTime);
    }

    private void Replace(byte[] content)
    {
        try
        {
            AtomicFile.Write(_path, content, durable: false);
        }
        catch (IOException)
        {
            // A restart must not restore outdated results. A full disk still allows deleting them.
            File.Delete(_path);
            throw;
        }
    }

    private IEnumerable<KeyValuePair<string, RecentResult>> ListResults()
    {
        foreach (HealthCheck check in _state.Checks())
        {
            if (!_definitions.TryGetValue(check.CheckId, out (string Fingerprint, long TtlExpires) definition)) continue;
            bool isTrusted = _isRestartPlanned && !_state.HasDoubtfulStatus(check.CheckId);
            yield return new(check.CheckId, new RecentResult(definition.Fingerprint, check.Status, definition.TtlExpires, isTrusted));
        }
    }
}
