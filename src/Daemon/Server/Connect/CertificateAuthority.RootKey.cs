using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <content>Replaces the generated key of the built-in provider's root. <see cref="BuiltInProvider"/> explains the staging ID.</content>
internal sealed partial class CertificateAuthority
{
    /// <summary>Returns whether a generated root key must be replaced, on request or by one of another type.</summary>
    private static bool NeedsNewRootKey(CaTerm term, BuiltInProvider next) =>
        next.Settings is { PrivateKey: "" } settings && next.SigningCertificate.Length > 0
        && term.Active is { Root: var root, Provider.Settings: var current }
        && ((settings.RotationId.Length > 0 && settings.RotationId != current.RotationId)
            || (ChangesKeyType(term, next) && (root.PrivateKeyType != settings.KeyType || root.PrivateKeyBits != settings.KeyBits)));

    /// <summary>Rotates to a root with a new key. The old key stays in place until the new root is active.</summary>
    private async ValueTask<string?> RotateKeyAsync(CaTerm term, BuiltInProvider provider, CAConfiguration requested)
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
