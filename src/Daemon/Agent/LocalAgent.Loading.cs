using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <summary>The services, checks and node metadata defined in the configuration.</summary>
/// <param name="Metadata">The node's metadata.</param>
internal sealed record ConfiguredDefinitions(
    IReadOnlyList<ServiceDefinition> Services, IReadOnlyList<CheckType> Checks, SortedMap<string> Metadata);

/// <content>Startup and reload.</content>
internal sealed partial class LocalAgent
{
    /// <summary>The currently loaded definitions, for rolling back a failed reload.</summary>
    private ConfiguredDefinitions? _configured;

    /// <summary>Incremented at the start and end of each reload, so it is odd during a reload.</summary>
    private int _reloads;

    /// <summary>
    /// Registers the definitions from the configuration, then the persisted API registrations. The configuration takes precedence on ID
    /// conflicts.
    /// </summary>
    public string? Load(ConfiguredDefinitions configured)
    {
        lock (_gate) return LoadInTurn(configured, ReadSaved());
    }

    /// <summary>
    /// Replaces all registrations with those from the configuration and the persisted files, and rolls back on failure. Check results are
    /// carried over and syncing is paused, so unchanged registrations cause no catalog writes.
    /// </summary>
    /// <param name="beforeRollback">Restores the settings that the previous checks must run with.</param>
    public string? Reload(ConfiguredDefinitions configured, Action beforeRollback)
    {
        lock (_gate)
        {
            // TTL updates wait for the rest of the reload, so that part must not wait for the disk.
            SavedDefinitions saved = ReadSaved();
            Interlocked.Increment(ref _reloads);
            syncer.Pause();
            state.Hold();
            try
            {
                ConfiguredDefinitions? before = _configured;
                _carriedOver = state.Checks().ToDictionary(static check => check.CheckId, StringComparer.OrdinalIgnoreCase);
                Unload();
                if (LoadInTurn(configured, saved) is not { } error) return null;
                beforeRollback();
                if (before is null) return error;
                Unload();
                return LoadInTurn(before, ReadSaved()) is { } lost
                    ? $"{error}; rolling back to the previous configuration failed: {lost}" : error;
            }
            finally
            {
                checks.StopStale();
                central?.ForgetOthers(state.ServiceExists);
                HideOthers();
                _carriedOver = [];
                Interlocked.Increment(ref _reloads);
                state.Release();
                syncer.Resume();
            }
        }
    }

    /// <summary>Waits for a running reload to finish and returns the reload counter.</summary>
    private int ReloadsEnded()
    {
        int reloads = Volatile.Read(ref _reloads);
        if (reloads % 2 == 0) return reloads;
        lock (_gate) return _reloads;
    }

    /// <summary>Removes all registrations. Checks keep running until it is known which of them are permanently removed.</summary>
    private void Unload()
    {
        checks.MarkAllStale();
        _reapAfter.Clear();
        foreach (HealthCheck check in state.Checks()) state.RemoveCheck(check.CheckId);
        foreach (NodeService service in state.Services()) state.RemoveService(service.Id);
    }

    private SavedDefinitions ReadSaved() => new([.. store?.LoadServices() ?? []], [.. store?.LoadChecks() ?? []]);

    private string? LoadInTurn(ConfiguredDefinitions configured, SavedDefinitions saved)
    {
        foreach (ServiceDefinition definition in configured.Services)
        {
            DefinitionError? error = AddDefinitionInTurn(
                definition, definition.Token, DefinitionSource.Local, persist: false, replaceExistingChecks: false);
            if (error is null) continue;
            string doing = error.IsOfSidecar ? "validate sidecar for" : "register";
            return $"Failed to {doing} service {GoText.Quote(definition.Name)}: {error.Text}";
        }

        if (LoadSavedServices(saved.Services) is { } serviceError) return serviceError;
        foreach (CheckType definition in configured.Checks)
        {
            if (AddCheck(definition, definition.Token, DefinitionSource.Local, persist: false) is { } error)
            {
                return $"Failed to register check '{definition.Name}': {error}";
            }
        }

        LoadSavedChecks(saved.Checks);
        state.Metadata = configured.Metadata;
        _configured = configured;
        return null;
    }

    private string? LoadSavedServices(PersistedService[] services)
    {
        foreach (PersistedService saved in services)
        {
            if (state.ServiceExists(saved.Service.Id))
            {
                logger.ServiceConfiguredToo(saved.Service.Id);
                store!.DeleteService(saved.Service.Id);
                continue;
            }

            logger.RestoredService(saved.Service.Id);
            if (AddServiceInTurn(saved.Service, [], saved.Token, saved.Source, persist: false, replaceExistingChecks: false) is { } error)
            {
                return $"failed adding service {GoText.Quote(saved.Service.Id)}: {error}";
            }
        }

        return null;
    }

    private void LoadSavedChecks(PersistedCheck[] persisted)
    {
        foreach (PersistedCheck found in persisted)
        {
            PersistedCheck saved = found;
            string id = saved.Check.CheckId;
            if (FindOwnerError(id, saved.Check.ServiceId) is not null)
            {
                saved = Rename(saved);
            }
            else if (state.Check(id) is not null)
            {
                logger.CheckConfiguredToo(id);
                store!.DeleteCheck(id);
                continue;
            }

            Restore(saved);
        }

        foreach (string path in store?.LostChecks ?? []) ReplaceLostCheck(path);
    }

    /// <summary>
    /// Registers a persisted check. A check that is not allowed to run stays critical, so that its service is not left without the check.
    /// </summary>
    private void Restore(PersistedCheck saved)
    {
        string id = saved.Check.CheckId;
        string serviceId = saved.Check.ServiceId;
        if (serviceId.Length > 0 && !state.ServiceExists(serviceId))
        {
            logger.CheckNotRestored(id, DescribeMissingService(serviceId));
            if (!store!.HasLostServices) store.DeleteCheck(id);
            return;
        }

        // The status in the file is the one from the registration.
        HealthCheck? before = Previous(id, serviceId);
        HealthCheck check = saved.Check with
        {
            Status = before?.Status ?? CheckStatus.Critical,
            Output = before?.Output ?? saved.Check.Output,
        };
        string? error = saved.Type is null ? null : ValidateCheck(saved.Type, saved.Source);
        error ??= RegisterCheck(check, saved.Type, saved.Token, saved.Source, persist: false);
        if (error is null)
        {
            logger.RestoredCheck(id);
            return;
        }

        logger.CheckNotRestored(id, error);
        RegisterCheck(
            check with { Status = CheckStatus.Critical, Output = error }, null, saved.Token, saved.Source, persist: false);
    }

    /// <summary>Renames a persisted check whose ID is reserved, or which the configuration has assigned to another owner.</summary>
    private PersistedCheck Rename(PersistedCheck saved)
    {
        string id = saved.Check.CheckId;
        string renamed = OwnId(id, saved.Check.ServiceId, static _ => false);
        PersistedCheck moved = saved with
        {
            Check = saved.Check with { CheckId = renamed },
            Type = saved.Type is { } type ? type with { CheckId = renamed } : null,
        };
        if (Save(() => store!.Save(null, [moved])) is { } error) logger.CheckNotRestored(renamed, error);
        else store!.DeleteCheck(id);
        return moved;
    }

    /// <summary>
    /// Registers a critical placeholder for a check whose file is unreadable. The file name is derived from the check ID, so a default ID
    /// identifies the service. That service stays critical until its check is registered again.
    /// </summary>
    private void ReplaceLostCheck(string path)
    {
        foreach (NodeService service in state.Services())
        {
            string? id = ServiceRegistration.DefaultCheckIds(service.Id).FirstOrDefault(id => StateFiles.IsOf(path, id));
            if (id is null || state.Check(id) is not null) continue;
            var check = new HealthCheck
            {
                CheckId = id,
                Name = $"Service '{service.Service}' check",
                ServiceId = service.Id,
                Status = CheckStatus.Critical,
                Output = $"The definition of this check is damaged and has to be registered again: {path}",
            };
            RegisterCheck(check, null, state.ServiceToken(service.Id), DefinitionSource.Remote, persist: false);
        }
    }

    private sealed record SavedDefinitions(PersistedService[] Services, PersistedCheck[] Checks);
}
