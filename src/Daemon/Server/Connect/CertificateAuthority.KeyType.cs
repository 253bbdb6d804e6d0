using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>Changes the key type of the built-in provider's root. <see cref="BuiltInProvider"/> explains the staging ID.</content>
internal sealed partial class CertificateAuthority
{
    /// <summary>Returns whether a generated root key must be replaced. The key type does not apply to a configured key.</summary>
    private static bool NeedsNewRootKey(CaTerm term, BuiltInProvider next) =>
        ChangesKeyType(term, next) && next.Settings.PrivateKey.Length == 0 && next.SigningCertificate.Length > 0
        && term.Active is { Root: var root }
        && (root.PrivateKeyType != next.Settings.KeyType || root.PrivateKeyBits != next.Settings.KeyBits);

    /// <summary>Rotates to a root with a new key type. The old key stays in place until the new root is active.</summary>
    private async ValueTask<string?> RotateKeyTypeAsync(CaTerm term, BuiltInProvider provider, CAConfiguration requested)
    {
        BuiltInProvider staged = provider.CreateStaged();
        // After an error the staged key is retained, because the rotation may still commit. The next attempt overwrites it.
        string? error = await staged.ResetAsync() ?? await RotateAsync(term, staged, requested);
        if (error is not null) return error;
        // If the move fails, the next check repeats it.
        term.Provider = provider;
        return await MoveStagedKeyAsync(term, provider);
    }

    /// <summary>If the active root's key is under the staging ID, moves it to the provider's ID. A new leader resumes this step.</summary>
    private async ValueTask<string?> MoveStagedKeyAsync(CaTerm term, BuiltInProvider provider)
    {
        using BuiltInProvider staged = provider.CreateStaged();
        if (context.State.ActiveCaRoot is not { } root || !staged.HasRoot(root)) return null;
        if ((await provider.CopyFromAsync(staged) ?? await ActivateAsync(term, provider, root)) is { } error) return error;
        if (await staged.RetireAsync(provider, isForced: false) is { } undeleted)
            ConnectLog.NotCleanedUp(logger, CaProviders.BuiltIn, undeleted);
        return null;
    }
}
