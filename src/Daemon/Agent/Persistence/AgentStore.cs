using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>
/// Persists API registrations across restarts, in the data directory. Calls are serialized by the agent's lock; TTL states are independent
/// files. File system errors are thrown, except for the changes that <see cref="Flush"/> retries.
/// </summary>
internal sealed partial class AgentStore(string dataDirectory, TimeProvider time, ILogger logger)
{
    private readonly BackedUpFiles _services = new(dataDirectory, "services", logger);
    private readonly BackedUpFiles _checks = new(dataDirectory, "checks", logger);
    private readonly StateFiles _settings = new(Path.Combine(dataDirectory, "services", "configs"), durable: false, logger);
    private readonly StateFiles _ttls = new(Path.Combine(dataDirectory, "checks", "state"), durable: false, logger);

    /// <summary>True if a service file was unreadable. The service's other files must be retained until it is repaired.</summary>
    public bool HasLostServices { get; private set; }

    /// <summary>The paths of unreadable check files.</summary>
    public IReadOnlyList<string> LostChecks { get; private set; } = [];

    /// <summary>Persists a service, checks, or both. If writing any of them fails, nothing is changed.</summary>
    public void Save(PersistedService? service, IReadOnlyList<PersistedCheck> checks)
    {
        var prepared = new List<AtomicFile>();
        try
        {
            foreach (PersistedCheck check in checks) _checks.Prepare(check.Check.CheckId, PersistedJson.Write(check), prepared);
            // Write the service last: the next start discards a check without its service, but would load a service without its checks.
            if (service is not null) _services.Prepare(service.Service.Id, PersistedJson.Write(service), prepared);
            foreach (AtomicFile file in prepared) file.Replace();
            CancelPending(service, checks);
        }
        finally
        {
            foreach (AtomicFile file in prepared) file.Dispose();
        }
    }

    /// <summary>Loads all services. An invalid file is logged and left in place; a file with an unknown source is deleted.</summary>
    public IEnumerable<PersistedService> LoadServices()
    {
        HasLostServices = false;
        foreach ((string path, PersistedService? service, string error, bool isRepaired) in
                 _services.Load<PersistedService>(PersistedJson.ReadService))
        {
            if (error == PersistedJson.InvalidSource)
            {
                logger.PurgingServiceOfUnknownSource(path);
                _services.DeleteAt(path);
                continue;
            }

            if (error.Length > 0) logger.ServiceFileUnreadable(path, error);
            HasLostServices |= service is null;
            if (service is null || _deletedServices.Contains(service.Service.Id)) continue;
            if (isRepaired) logger.ServiceFileRepaired(service.Service.Id);
            _services.UseCurrentName(path, service.Service.Id);
            yield return service;
        }
    }

    /// <summary>Loads all checks, handling bad files like <c>LoadServices</c>. The TTL state of a repaired check is discarded.</summary>
    public IEnumerable<PersistedCheck> LoadChecks()
    {
        var lost = new List<string>();
        LostChecks = lost;
        Dictionary<string, PersistedCheck> unsaved = new(_unsavedChecks, StringComparer.Ordinal);
        foreach ((string path, PersistedCheck? check, string error, bool isRepaired) in
                 _checks.Load<PersistedCheck>(PersistedJson.ReadCheck))
        {
            if (error == PersistedJson.InvalidSource)
            {
                logger.PurgingCheckOfUnknownSource(path);
                _checks.DeleteAt(path);
                continue;
            }

            if (error.Length > 0) logger.CheckFileUnreadable(path, error);
            if (check is null)
            {
                lost.Add(path);
                continue;
            }

            if (_deletedChecks.Contains(check.Check.CheckId) || unsaved.ContainsKey(check.Check.CheckId)) continue;
            if (isRepaired)
            {
                logger.CheckFileRepaired(check.Check.CheckId);
                DeleteTtl(check.Check.CheckId);
            }

            _checks.UseCurrentName(path, check.Check.CheckId);
            yield return check;
        }

        foreach (PersistedCheck check in unsaved.Values) yield return check;
    }

    /// <summary>Returns the <see cref="PersistedTtl.Expires"/> value of a result that is reported now, rounded down.</summary>
    public long ComputeExpiry(TimeSpan ttl) => (time.GetUtcNow() + ttl).ToUnixTimeSeconds();

    /// <summary>Returns how long a result with this <see cref="PersistedTtl.Expires"/> value remains valid.</summary>
    public TimeSpan GetTimeUntil(long expires) =>
        DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(expires, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds())) - time.GetUtcNow();

    public void SaveTtl(PersistedTtl result)
    {
        byte[] content = PersistedJson.Write(result);
        lock (_ttls)
        {
            try
            {
                if (!_ttls.TryOverwrite(result.CheckId, content)) _ttls.Write(result.CheckId, content);
            }
            catch (IOException) when (result.Status != CheckStatus.Passing)
            {
                // A restart must not restore an older, better result. A full disk still allows deleting it.
                _ttls.Delete(result.CheckId);
                throw;
            }
        }
    }

    /// <summary>Returns a TTL check's last result if it is still valid. Otherwise deletes its file and returns null.</summary>
    /// <param name="serviceId">The check's owner. The result does not apply to a check with the same ID and a different owner.</param>
    public PersistedTtl? LoadTtl(string checkId, string serviceId)
    {
        lock (_ttls)
        {
            if (_deletedTtls.Contains(checkId) || _ttls.Read(checkId) is not { } content) return null;
            if (PersistedJson.ReadTtl(content) is { } state && state.Expires > time.GetUtcNow().ToUnixTimeSeconds()
                && (state.ServiceId is null || state.ServiceId == serviceId))
            {
                return state;
            }
        }

        DeleteTtl(checkId);
        return null;
    }

    /// <summary>Returns a service's last known central configuration, or null.</summary>
    public ServiceConfigResponse? LoadSettings(string serviceId)
    {
        lock (_settings) return _settings.Read(serviceId) is { } content ? PersistedJson.ReadSettings(content) : null;
    }

    public void SaveSettings(string serviceId, ServiceConfigResponse settings)
    {
        lock (_settings) _settings.Write(serviceId, PersistedJson.Write(serviceId, settings));
    }

    public void DeleteSettings(string serviceId)
    {
        lock (_settings) _settings.Delete(serviceId);
    }

    private void DeleteTtlFile(string checkId)
    {
        lock (_ttls) _ttls.Delete(checkId);
    }
}
