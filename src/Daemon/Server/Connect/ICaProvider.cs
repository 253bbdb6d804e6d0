using Consul.Fast.Daemon.Pki.Mesh;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// Holds the CA's keys and signs with them, for one configuration and at most one leadership term. <see cref="CertificateAuthority"/>
/// decides what is published in the roots. <see cref="SignAsync"/>, <see cref="SignIntermediateAsync"/> and <see cref="Health"/> are thread
/// safe; the other members are used by one operation at a time. Certificates are in PEM, and errors never contain credentials.
/// </summary>
/// <remarks>
/// An intermediate is first selected, which does not affect signing, then published through Raft, and only then activated.
/// </remarks>
internal interface ICaProvider : IDisposable
{
    ProviderSettings Settings { get; }

    string ClusterId { get; }

    /// <summary>Whether the root itself signs leaf certificates, so that the members for intermediates are not used.</summary>
    bool SignsWithRoot { get; }

    CaHealth Health { get; }

    /// <summary>Logs in and creates the storage for keys, as far as that is still necessary.</summary>
    ValueTask<string?> PrepareAsync();

    /// <summary>Returns the root certificate, followed by its issuers if it has any. Only for the primary datacenter.</summary>
    /// <param name="mayGenerate">Whether a missing root is generated. Otherwise, it is an error.</param>
    ValueTask<RpcResult<string>> EnsureRootAsync(bool mayGenerate);

    /// <summary>Selects a published intermediate. Returns false if the provider does not have its key.</summary>
    ValueTask<RpcResult<bool>> SelectIntermediateAsync(string certificate);

    /// <summary>Returns a CSR for a new key. The current key keeps signing.</summary>
    ValueTask<RpcResult<string>> CreateIntermediateCsrAsync();

    /// <summary>Stores and selects the certificate for the last CSR.</summary>
    ValueTask<string?> ImportIntermediateAsync(string certificate, string root);

    /// <summary>Makes the selected intermediate sign leaf certificates.</summary>
    ValueTask<string?> ActivateIntermediateAsync();

    /// <summary>Deletes the key of an intermediate that has been replaced, if the provider still has it.</summary>
    ValueTask<string?> DeleteIntermediateAsync(string certificate);

    /// <summary>Signs a leaf certificate for a service or an agent.</summary>
    ValueTask<RpcResult<string>> SignAsync(SigningRequest request, SpiffeId id);

    /// <summary>Signs a leaf certificate with the selected intermediate or the root, even before it has been activated.</summary>
    ValueTask<RpcResult<string>> SignTrialAsync(SigningRequest request, SpiffeId id);

    /// <summary>Signs an intermediate certificate with the root.</summary>
    /// <param name="isForSecondary">Whether the certificate is for another datacenter.</param>
    ValueTask<RpcResult<string>> SignIntermediateAsync(SigningRequest request, bool isForSecondary);

    /// <summary>Signs a new root with the active root, so that peers that trust only the active root accept the new one.</summary>
    ValueTask<RpcResult<string>> CrossSignAsync(string activeRoot, string newRoot);

    /// <summary>Deletes what this provider has stored and its successor does not use.</summary>
    /// <param name="isForced">Whether the provider may be broken, so that no external system must be contacted.</param>
    ValueTask<string?> RetireAsync(ICaProvider successor, bool isForced);
}

/// <summary>The condition of the CA or of its provider. The default value is healthy.</summary>
/// <param name="Error">Why no certificate can be signed, or null.</param>
/// <param name="Warning">A problem that will stop signing unless an operator acts, or null.</param>
/// <param name="TokenTtl">The remaining lifetime of the provider's token; null if no token expires.</param>
internal readonly record struct CaHealth(string? Error = null, string? Warning = null, TimeSpan? TokenTtl = null);
