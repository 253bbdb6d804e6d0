using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>CA initialization in the primary datacenter, and configuration changes.</content>
internal sealed partial class CertificateAuthority
{
    private const string Misconfigured = "error configuring provider: ";

    private async ValueTask<string?> InitializePrimaryAsync(CaTerm term)
    {
        RpcResult<CAConfiguration> read = await EnsureConfigurationAsync();
        if (read.Error is { } unread) return unread;
        CAConfiguration configuration = read.Value;
        if (BuiltInProvider.ValidateName(configuration.Provider) is { } unknown) return unknown;
        RpcResult<BuiltInProvider> provider = await BuiltInProvider.ConfigureAsync(context, configuration.Config, configuration.ClusterId);
        if (provider.Error is { } misconfigured) return Misconfigured + misconfigured;
        if (await MoveStagedKeyAsync(term, provider.Value) is { } unmoved) return unmoved;
        RpcResult<CARoot> made = await EnsureRootAsync(provider.Value, configuration);
        if (made.Error is { } sidecarError) return sidecarError;
        CARoot root = made.Value;
        if (context.State.ActiveCaRoot is { } active)
        {
            if (active.Id != root.Id) return $"stored CA root \"{root.Id}\" is not the active root ({active.Id})";
            root = active;
        }
        else
        {
            var request = new CARequest { Op = CARequest.SetRoots, Index = context.State.CaRoots(watches: null).Index, Roots = [root] };
            if ((await context.ApplyAsync(request)).Error is { } unwritten) return unwritten;
        }

        term.Active = new ActiveCa(provider.Value, root);
        ConnectLog.Initialized(logger, configuration.Provider, root.Id);
        return null;
    }

    private async ValueTask<string?> ReconfigureAsync(CaTerm term, CAConfiguration requested)
    {
        RpcResult<CAConfiguration> read = await EnsureConfigurationAsync();
        if (read.Error is { } unread) return unread;
        CAConfiguration stored = read.Value;
        if (requested.State is { Count: > 0 } && !SortedMap<string>.Same(requested.State, stored.State))
            return ConnectCaMethods.StateIsReadOnly;
        if (requested.Provider == stored.Provider && FreeMap.Same(requested.Config, stored.Config)) return null;
        SortedMap<string>? state = requested.Provider == stored.Provider ? stored.State : requested.State;
        requested = requested with { ClusterId = stored.ClusterId, State = ProviderSettings.ReadTestState(requested.Config) ?? state };
        if (BuiltInProvider.ValidateName(requested.Provider) is { } unknown) return "could not initialize provider: " + unknown;
        RpcResult<BuiltInProvider> configured = await BuiltInProvider.ConfigureAsync(context, requested.Config, requested.ClusterId);
        if (configured.Error is { } misconfigured) return Misconfigured + misconfigured;
        BuiltInProvider provider = configured.Value;
        if (context.IsPrimary)
        {
            if (await MoveStagedKeyAsync(term, provider) is { } unmoved) return unmoved;
            if (NeedsNewRootKey(term, provider)) return await RotateKeyTypeAsync(term, provider, requested);
        }

        string? oldId = term.Active?.Provider.Id;
        string? error = context.IsPrimary
            ? await RotateAsync(term, provider, requested) : await ReconfigureSecondaryAsync(term, provider, requested);
        // Delete the provider state that ended up unused, but never the active provider's keys.
        string? unused = error is null ? oldId : provider.Id;
        if (unused is not null && unused != term.Active?.Provider.Id) await ForgetAsync(unused);
        return error;
    }

    private static bool ChangesKeyType(CaTerm term, BuiltInProvider next) => term.Active?.Provider.Settings is { } current
        && (current.KeyType, current.KeyBits) != (next.Settings.KeyType, next.Settings.KeyBits);

    /// <summary>Returns whether a generated root key must be replaced. The key type does not apply to a configured key.</summary>
    private static bool NeedsNewRootKey(CaTerm term, BuiltInProvider next) =>
        ChangesKeyType(term, next) && next.Settings.PrivateKey.Length == 0 && next.SigningCertificate.Length > 0
        && term.Active is { Root: var root }
        && (root.PrivateKeyType != next.Settings.KeyType || root.PrivateKeyBits != next.Settings.KeyBits);

    /// <summary>Rotates to a root with a new key type. The old key stays in place until the new root is active.</summary>
    private async ValueTask<string?> RotateKeyTypeAsync(CaTerm term, BuiltInProvider provider, CAConfiguration requested)
    {
        BuiltInProvider staged = provider.Staged;
        // After an error the staged key is retained, because the rotation may still commit. The next attempt overwrites it.
        return await staged.ResetAsync() ?? await RotateAsync(term, staged, requested) ?? await MoveStagedKeyAsync(term, provider);
    }

    /// <summary>If the active root's key is under the staging ID, moves it to the provider's ID. A new leader resumes this step.</summary>
    private async ValueTask<string?> MoveStagedKeyAsync(CaTerm term, BuiltInProvider provider)
    {
        BuiltInProvider staged = provider.Staged;
        if (context.State.ActiveCaRoot is not { } root || !staged.HasRoot(root)) return null;
        if (await provider.CopyFromAsync(staged) is { } error) return error;
        term.Active = new ActiveCa(provider, root);
        await ForgetAsync(staged.Id);
        return null;
    }

    private async ValueTask ForgetAsync(string providerId)
    {
        var request = new CARequest { Op = CARequest.DeleteProviderState, ProviderState = new CAConsulProviderState { Id = providerId } };
        if ((await context.ApplyAsync(request)).Error is { } error) ConnectLog.NotCleanedUp(logger, ProviderSettings.BuiltInName, error);
    }

    /// <summary>
    /// Updates only the configuration if the root is unchanged. Otherwise rotates to the new root, cross-signed by the old root.
    /// </summary>
    private async ValueTask<string?> RotateAsync(CaTerm term, BuiltInProvider provider, CAConfiguration requested)
    {
        RpcResult<CARoot> made = await EnsureRootAsync(provider, requested);
        if (made.Error is { } sidecarError) return sidecarError;
        CARoot root = made.Value;
        CARoot? active = context.State.ActiveCaRoot;
        if (active?.Id == root.Id)
        {
            var request = new CARequest { Op = CARequest.SetConfig, Configuration = requested };
            if ((await context.ApplyAsync(request)).Error is { } unwritten) return unwritten;
            term.Active = new ActiveCa(provider, active);
            ConnectLog.ConfigurationChanged(logger);
            return null;
        }

        if (active is not null && requested.ForceWithoutCrossSigning) ConnectLog.NotCrossSigned(logger);
        else if (active is not null)
        {
            if (term.Active is not { } old) return "internal error: CA provider is nil";
            RpcResult<string> signed = await old.Provider.CrossSignAsync(root.RootCert);
            if (signed.Error is { } unsigned) return unsigned;
            root = root with { IntermediateCerts = [signed.Value] };
        }

        if (await ReplaceAsync(requested, root) is { } error) return error;
        term.Active = new ActiveCa(provider, root);
        ConnectLog.Rotated(logger, requested.Provider, root.Id);
        return null;
    }

    private static async ValueTask<RpcResult<CARoot>> EnsureRootAsync(BuiltInProvider provider, CAConfiguration configuration)
    {
        RpcResult<string> root = await provider.EnsureRootAsync();
        if (root.Error is { } error) return RpcResult<CARoot>.Fail("error generating CA root certificate: " + error);
        try
        {
            return RootRecord.Create(root.Value, configuration.Provider, configuration.ClusterId);
        }
        catch (CertificateException ex)
        {
            return RpcResult<CARoot>.Fail(ex.Message);
        }
    }
}
