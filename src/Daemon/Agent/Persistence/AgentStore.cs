using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Rpc.Messages;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>
/// Keeps what was registered through the API over restarts, below the data directory. Its calls take turns under the lock of
/// the agent; TTL states are independent files. File system faults throw.
/// </summary>
internal sealed class AgentStore(string dataDirectory, TimeProvider time, ILogger logger)
{
    private readonly CopiedFiles _services = new(dataDirectory, "services", logger);
    private readonly CopiedFiles _checks = new(dataDirectory, "checks", logger);
    private readonly StateFiles _settings = new(Path.Combine(dataDirectory, "services", "configs"), durable: false, logger);
    private readonly StateFiles _ttls = new(Path.Combine(dataDirectory, "checks", "state"), durable: false, logger);

    /// <summary>A service could not be read: what belongs to it must be kept until that is mended.</summary>
    public bool HasLostServices { get; private set; }

    /// <summary>The files of checks that could not be read.</summary>
    public IReadOnlyList<string> LostChecks { get; private set; } = [];

    /// <summary>Keeps a service, checks, or both. When the disk refuses one of them, nothing has changed.</summary>
    public void Save(PersistedService? service, IEnumerable<PersistedCheck> checks)
    {
        var prepared = new List<AtomicFile>();
        try
        {
            foreach (PersistedCheck check in checks) _checks.Prepare(check.Check.CheckId, PersistedJson.Write(check), prepared);
            // Last, because a check without its service is forgotten at the next start, and a service without its checks is not.
            if (service is not null) _services.Prepare(service.Service.Id, PersistedJson.Write(service), prepared);
            foreach (AtomicFile file in prepared) file.Place();
        }
        finally
        {
            foreach (AtomicFile file in prepared) file.Dispose();
        }
    }

    public void DeleteService(string id) => _services.Delete(id);

    public void DeleteCheck(string id) => _checks.Delete(id);

    /// <summary>Reads all services. A file that makes no sense is logged and left; one of an unknown source is removed.</summary>
    public IEnumerable<PersistedService> LoadServices()
    {
        HasLostServices = false;
        foreach ((string path, PersistedService? service, string error, bool isMended) in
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
            if (service is null) continue;
            if (isMended) logger.ServiceFileMended(service.Service.Id);
            _services.UseCurrentName(path, service.Service.Id);
            yield return service;
        }
    }

    /// <summary>Reads all checks, with the same rules. The last result of a mended one counts no more.</summary>
    public IEnumerable<PersistedCheck> LoadChecks()
    {
        var lost = new List<string>();
        LostChecks = lost;
        foreach ((string path, PersistedCheck? check, string error, bool isMended) in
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

            if (isMended)
            {
                logger.CheckFileMended(check.Check.CheckId);
                DeleteTtl(check.Check.CheckId);
            }

            _checks.UseCurrentName(path, check.Check.CheckId);
            yield return check;
        }
    }

    /// <param name="serviceId">The owner of the check: a check of the same id that belongs to another has no use for the result.</param>
    public void SaveTtl(string checkId, string serviceId, string status, string output, TimeSpan ttl)
    {
        long expires = (time.GetUtcNow() + ttl).ToUnixTimeSeconds();
        lock (_ttls) _ttls.Write(checkId, PersistedJson.Write(new PersistedTtl(checkId, serviceId, output, status, expires)));
    }

    /// <summary>The last result of a TTL check while it still counts; otherwise null, and its file is removed.</summary>
    public PersistedTtl? LoadTtl(string checkId, string serviceId)
    {
        lock (_ttls)
        {
            if (_ttls.Read(checkId) is not { } content) return null;
            if (PersistedJson.ReadTtl(content) is { } state && state.Expires > time.GetUtcNow().ToUnixTimeSeconds()
                && (state.ServiceId is null || state.ServiceId == serviceId))
            {
                return state;
            }

            _ttls.Delete(checkId);
            return null;
        }
    }

    /// <summary>The last known settings of a service from the configuration entries, or null.</summary>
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

    public void DeleteTtl(string checkId)
    {
        lock (_ttls) _ttls.Delete(checkId);
    }
}
