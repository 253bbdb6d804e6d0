using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>The auth method with which the leader logs in to Vault. Not a record, whose generated text would include credentials.</summary>
internal sealed class VaultAuthMethod
{
    private const string ServiceAccountToken = "/var/run/secrets/kubernetes.io/serviceaccount/token";

    private static readonly string[] s_onlyInConsul =
        ["alicloud", "aws", "azure", "cf", "gcp", "github", "kerberos", "ldap", "oci", "okta", "radius", "userpass"];

    private readonly string _type;
    private readonly SortedMap<object?> _parameters;

    private VaultAuthMethod(string type, string mountPath, FreeMap? parameters)
    {
        _type = type;
        _parameters = parameters?.Pairs ?? SortedMap<object?>.Empty;
        MountPath = mountPath.Length > 0 ? mountPath : type;
    }

    public string MountPath { get; }

    public bool IsKubernetes => _type == "kubernetes";

    /// <summary>The login's fields that are read from files, each with its file's path.</summary>
    public IReadOnlyList<(string Field, string Path)> Files => _type switch
    {
        "kubernetes" when !Has("jwt") => [("jwt", Has("token_path") ? Get("token_path") : ServiceAccountToken)],
        "jwt" when !Has("jwt") => [("jwt", Get("path"))],
        "approle" => [.. from name in (string[])["role_id", "secret_id"]
                         where !Has(name) && Has(name + "_file_path")
                         select (name, Get(name + "_file_path"))],
        _ => [],
    };

    /// <summary>The login's fields that are sent as configured.</summary>
    public IEnumerable<KeyValuePair<string, object?>> Literals => _parameters.Where(
        static pair => pair is { Key: not ("token_path" or "path" or "role_id_file_path" or "secret_id_file_path"), Value: not "" });

    /// <summary>Reads the <c>AuthMethod</c> block. The value is null if there is no block.</summary>
    public static RpcResult<VaultAuthMethod?> Read(FreeMap? block)
    {
        if (block is null) return RpcResult<VaultAuthMethod?>.Ok(null);
        var fields = new CaConfigFields(block, acceptsSnakeCase: true);
        var method = new VaultAuthMethod(fields.Text("Type", ""), fields.Text("MountPath", "").Trim('/'), fields.Map("Params"));
        return fields.Error is { } error ? RpcResult<VaultAuthMethod?>.Fail(error) : method;
    }

    /// <summary>Returns why a login is impossible, or null.</summary>
    public string? Validate() => _type switch
    {
        not ("kubernetes" or "jwt" or "approle" or "cert") => $"auth method {GoText.Quote(_type)} is not supported"
            + (s_onlyInConsul.Contains(_type) ? "; use a Vault token, or the auth method kubernetes, jwt, approle or cert" : ""),
        "kubernetes" or "jwt" when !Has("role") => DescribeMissing("role"),
        "jwt" when !Has("jwt") && !Has("path") => DescribeMissing("path or jwt"),
        "approle" when !Has("role_id") && !Has("role_id_file_path") => DescribeMissing("role_id_file_path or role_id"),
        _ => VaultSettings.IsPath(MountPath) ? null : "must provide a valid MountPath for the auth method",
    };

    private string DescribeMissing(string parameter) => $"auth method \"{_type}\" needs {parameter} in its Params";

    private bool Has(string name) => Get(name).Length > 0;

    private string Get(string name) => _parameters.TryGetValue(name, out object? value) && value is string text ? text : "";
}
