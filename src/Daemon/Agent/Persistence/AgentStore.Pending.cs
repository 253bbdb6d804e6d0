using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <content>
/// The changes that drain a host. They never fail: a change that the disk rejects stays pending, and loading takes it into account.
/// </content>
internal sealed partial class AgentStore
{
    private readonly HashSet<string> _deletedServices = new(StringComparer.Ordinal);
    private readonly HashSet<string> _deletedChecks = new(StringComparer.Ordinal);
    private readonly HashSet<string> _deletedTtls = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PersistedCheck> _unsavedChecks = new(StringComparer.Ordinal);
    private volatile string? _pendingError;

    /// <summary>Why changes are pending; null if all are stored. Thread safe.</summary>
    public string? PendingError => _pendingError;

    public void DeleteService(string id)
    {
        _deletedServices.Add(id);
        Flush();
    }

    public void DeleteCheck(string id)
    {
        _unsavedChecks.Remove(id);
        _deletedChecks.Add(id);
        Flush();
    }

    public void DeleteTtl(string checkId)
    {
        _deletedTtls.Add(checkId);
        Flush();
    }

    public void SaveMaintenance(PersistedCheck check)
    {
        _deletedChecks.Remove(check.Check.CheckId);
        _unsavedChecks[check.Check.CheckId] = check;
        Flush();
    }

    /// <summary>Stores the pending changes, as far as the disk allows.</summary>
    public void Flush()
    {
        string? deleteError = Attempt(() =>
        {
            // Services come first: after a restart, a service without its checks would count as healthy.
            DeleteAll(_deletedServices, _services.Delete);
            DeleteAll(_deletedChecks, _checks.Delete);
            DeleteAll(_deletedTtls, DeleteTtlFile);
        });
        string? error = Attempt(() => Save(null, [.. _unsavedChecks.Values])) ?? deleteError;
        if (error is not null && _pendingError is null) logger.ChangesNotStored(dataDirectory, error);
        if (error is null && _pendingError is not null) logger.PendingChangesStored();
        _pendingError = error;
    }

    private static void DeleteAll(HashSet<string> ids, Action<string> delete)
    {
        foreach (string id in ids)
        {
            delete(id);
            ids.Remove(id);
        }
    }

    private static string? Attempt(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return GoErrors.Reason(ex);
        }
    }

    /// <summary>Drops the pending changes that newly saved files have superseded.</summary>
    private void CancelPending(PersistedService? service, IReadOnlyList<PersistedCheck> checks)
    {
        if (service is not null) _deletedServices.Remove(service.Service.Id);
        foreach (PersistedCheck check in checks)
        {
            _deletedChecks.Remove(check.Check.CheckId);
            _deletedTtls.Remove(check.Check.CheckId);
            _unsavedChecks.Remove(check.Check.CheckId);
        }
    }
}
