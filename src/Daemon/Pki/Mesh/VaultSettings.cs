using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>The configuration of the Vault CA provider. Not a record, whose generated text would include the token.</summary>
internal sealed class VaultSettings
{
    public required ProviderSettings Common { get; init; }

    public required Uri Address { get; init; }

    /// <summary>Empty if <see cref="AuthMethod"/> is set.</summary>
    public required string Token { get; init; }

    public required VaultAuthMethod? AuthMethod { get; init; }

    /// <summary>The namespace of the token and the auth method; empty for none.</summary>
    public required string Namespace { get; init; }

    /// <summary>Its path may be empty in a secondary datacenter.</summary>
    public required VaultMount Root { get; init; }

    public required VaultMount Intermediate { get; init; }

    /// <summary>The files with Vault's CAs and the client certificate.</summary>
    public required TlsSettings TlsFiles { get; init; }

    public required string TlsServerName { get; init; }

    public required bool TlsSkipVerify { get; init; }

    /// <summary>Parses and validates the configuration, except for the content of the auth method. No error quotes a value.</summary>
    /// <param name="needsRoot">Whether the configuration is known to be that of the primary datacenter.</param>
    public static RpcResult<VaultSettings> Read(FreeMap? config, bool needsRoot = false)
    {
        var fields = new CaConfigFields(config, acceptsSnakeCase: true);
        RpcResult<ProviderSettings> common = ProviderSettings.Read(config);
        RpcResult<VaultAuthMethod?> method = VaultAuthMethod.Read(fields.Map("AuthMethod"));
        string baseNamespace = fields.Text("Namespace", "");
        var settings = new VaultSettings
        {
            Common = common.Value,
            Address = ParseAddress(fields.Text("Address", ""))!,
            Token = fields.Text("Token", "").Trim(),
            AuthMethod = method.Value,
            Namespace = baseNamespace,
            Root = ReadMount("RootPKI"),
            Intermediate = ReadMount("IntermediatePKI"),
            TlsFiles = new TlsSettings
            {
                CaFile = fields.Text("CAFile", ""),
                CaPath = fields.Text("CAPath", ""),
                CertFile = fields.Text("CertFile", ""),
                KeyFile = fields.Text("KeyFile", ""),
            },
            TlsServerName = fields.Text("TLSServerName", ""),
            TlsSkipVerify = fields.Flag("TLSSkipVerify"),
        };
        return (fields.Error ?? method.Error ?? settings.Check(needsRoot) ?? common.Error) is { } error
            ? RpcResult<VaultSettings>.Fail(error) : settings;

        VaultMount ReadMount(string prefix) => new(
            fields.Text(prefix + "Path", "").Trim('/'),
            fields.Text(prefix + "Namespace", "") is { Length: > 0 } own ? own : baseNamespace);
    }

    /// <summary>Returns whether the text is a path that stays below its parent.</summary>
    public static bool IsPath(string text) => text.Split('/').All(static segment => segment is not ("" or "." or ".."));

    /// <summary>Returns whether the text can be sent in an HTTP header.</summary>
    public static bool IsHeaderValue(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    private static Uri? ParseAddress(string text) =>
        Uri.TryCreate(text.TrimEnd('/') + "/", UriKind.Absolute, out Uri? address)
        && address is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" } ? address : null;

    private string? Check(bool needsRoot)
    {
        if (Token.Length == 0 && AuthMethod is null) return "must provide a Vault token or configure a Vault auth method";
        if (Token.Length > 0 && AuthMethod is not null) return "only one of Vault token or Vault auth method can be provided, but not both";
        if ((needsRoot || Root.Path.Length > 0) && !IsPath(Root.Path)) return "must provide a valid path to a root PKI backend";
        if (!IsPath(Intermediate.Path)) return "must provide a valid path for the intermediate PKI backend";
        if (Root == Intermediate) return "RootPKIPath and IntermediatePKIPath must name different mounts";
        if (Address is null) return "Address must be Vault's http or https URL, without credentials or a query";
        if (!IsHeaderValue(Token + Namespace + Root.Namespace + Intermediate.Namespace))
            return "the Vault token and the namespaces must consist of printable ASCII characters";
        return (TlsFiles.CertFile.Length == 0) == (TlsFiles.KeyFile.Length == 0) ? null : "CertFile and KeyFile must be set together";
    }
}

/// <summary>The location of a secrets engine or an auth method in Vault.</summary>
/// <param name="Path">Has no slash at either end.</param>
/// <param name="Namespace">Empty for none.</param>
internal readonly record struct VaultMount(string Path, string Namespace)
{
    /// <summary>
    /// Returns false only if the mounts certainly differ. One Vault can have several addresses, and a namespace can also be written as a
    /// prefix of the path, so only the last segments are compared.
    /// </summary>
    public bool MayEqual(VaultMount other) => Path.Split('/')[^1] == other.Path.Split('/')[^1];
}
