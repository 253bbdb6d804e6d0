using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Connect.Vault;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>Changes of the CA configuration, including a change of the provider.</content>
internal sealed partial class CertificateAuthority
{
    /// <summary>
    /// Older versions store the configuration, but cannot sign as the leader. The record itself has no level, because Consul 1.10 can use
    /// it: a cluster that comes from Consul with this provider must be able to update its token, and to go back.
    /// </summary>
    private static readonly StateFeature s_vault = new(ServerTags.VaultLevel, "changes to the Vault CA provider");

    /// <summary>Applies a new CA configuration. A new root is cross-signed by the old root.</summary>
    /// <returns>An error message, or null on success.</returns>
    public async ValueTask<string?> SetConfigurationAsync(CARequest request)
    {
        if (_term is not { } term) return DescribeUninitialized();
        if (request.Configuration is not { } requested) return "the request has no configuration";
        return await term.RunAsync(() => ReconfigureAsync(term, requested));
    }

    private async ValueTask<string?> ReconfigureAsync(CaTerm term, CAConfiguration requested)
    {
        RpcResult<CAConfiguration> read = await EnsureConfigurationAsync(term);
        if (read.Error is { } unread) return unread;
        CAConfiguration stored = read.Value;
        if (requested.State is { Count: > 0 } && !SortedMap<string>.Same(requested.State, stored.State))
            return ConnectCaMethods.StateIsReadOnly;
        bool isSameProvider = requested.Provider == stored.Provider;
        if (isSameProvider) requested = requested with { Config = ProviderSettings.RetainKeySettings(requested.Config, stored.Config) };
        // After an error, the same configuration is applied again, which can adopt a root that was replaced in Vault.
        if (isSameProvider && FreeMap.Same(requested.Config, stored.Config) && term is { Active: not null, Error: null }) return null;
        requested = requested with
        {
            ClusterId = GetPrimaryClusterId(term) is { Length: > 0 } clusterId ? clusterId : stored.ClusterId,
            State = ProviderSettings.ReadTestState(requested.Config) ?? (isSameProvider ? stored.State : requested.State),
        };
        if (CaProviders.ValidateName(requested.Provider) is { } unknown) return "could not initialize provider: " + unknown;
        if (isSameProvider && stored.Provider == CaProviders.Vault
            && VaultSettings.Read(requested.Config, context.IsPrimary).Error is { } invalid)
        {
            return "new configuration is incompatible with previous configuration: failed to parse new CA config: " + invalid;
        }

        if (await CheckCredentialFilesAsync(term, requested, stored) is { } forbidden) return Misconfigured + forbidden;
        if (await RequireLevelAsync(requested, raises: false) is { } rejection) return rejection;
        RpcResult<ICaProvider> created = CreateProvider(term, requested);
        if (created.Error is { } misconfigured) return misconfigured;
        ICaProvider? old = term.Active?.Provider;
        try
        {
            string? error = await SwitchAsync(term, created.Value, requested);
            if (term.Active?.Provider == old) return error;
            term.Error = error;
            // The check finishes an incomplete change, and learns when the new intermediate is due.
            if (error is not null || !created.Value.SignsWithRoot) term.RequestCheck();
            return error;
        }
        finally
        {
            await ReleaseUnusedAsync(term, old, created.Value, stored.Provider, requested);
        }
    }

    private async ValueTask<string?> CheckCredentialFilesAsync(CaTerm term, CAConfiguration requested, CAConfiguration stored)
    {
        if (requested.Provider != CaProviders.Vault) return null;
        Task<string?> checking =
            VaultTransport.Files.RunAsync(() => VaultCredentialFiles.Default.Check(requested, context.Options.Initial, stored));
        await checking.WaitAtMostAsync(VaultRequest.DefaultTimeout, context.Server.Time, term.Ended);
        return checking.IsCompleted ? await checking : "timed out checking the Vault auth method's files";
    }

    private async ValueTask<string?> SwitchAsync(CaTerm term, ICaProvider provider, CAConfiguration requested)
    {
        if (await provider.PrepareAsync() is { } unprepared) return Misconfigured + unprepared;
        if (!context.IsPrimary)
        {
            SignerChoice choice = ChangesKeyType(term, provider) ? SignerChoice.Renewal : SignerChoice.Published;
            return await SignUnderPrimaryAsync(term, provider, requested, choice) is { } error
                ? "Error updating secondary datacenter CA config: " + error : null;
        }

        if (provider is not BuiltInProvider builtIn) return await RotateAsync(term, provider, requested);
        return await MoveStagedKeyAsync(term, builtIn) ?? (NeedsNewRootKey(term, builtIn)
            ? await RotateKeyAsync(term, builtIn, requested) : await RotateAsync(term, provider, requested));
    }

    /// <summary>Stops the provider that a configuration change has left unused, and deletes its keys where that is safe.</summary>
    private async ValueTask ReleaseUnusedAsync(
        CaTerm term, ICaProvider? old, ICaProvider created, string oldName, CAConfiguration requested)
    {
        ICaProvider? active = term.Active?.Provider;
        bool isSwitched = active != old;
        using ICaProvider? unused = isSwitched ? old : created;
        if (unused is null || active is null || term.Ended.IsCancellationRequested) return;
        // A rejected configuration may name a Vault mount that belongs to something else.
        if (!isSwitched && unused is not BuiltInProvider) return;
        if (await unused.RetireAsync(active, requested.ForceWithoutCrossSigning) is { } error)
            ConnectLog.NotCleanedUp(logger, isSwitched ? oldName : requested.Provider, error);
    }

    /// <summary>Returns an error if the configuration introduces Vault while a server could not use it.</summary>
    /// <param name="raises">Whether to raise the state level, which keeps such servers out from then on.</param>
    private async ValueTask<string?> RequireLevelAsync(CAConfiguration requested, bool raises)
    {
        string? current = context.State.CaConfiguration(watches: null)?.Provider;
        if (requested.Provider != CaProviders.Vault || current == CaProviders.Vault) return null;
        StateLevelGate levels = context.Commands.Levels ?? throw new InvalidOperationException("The CA needs the state level gate.");
        LevelDecision decision = await levels.DecideAsync(new LevelRequest(s_vault));
        return raises && decision.RaiseFor is { } feature ? (await levels.RaiseAsync(feature, RaiseCause.Write)).Error : decision.Error;
    }

    private static bool ChangesKeyType(CaTerm term, ICaProvider next) => term.Active?.Provider.Settings is { } current
        && (current.KeyType, current.KeyBits) != (next.Settings.KeyType, next.Settings.KeyBits);
}
