using System.Text;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>A request to Vault's HTTP API.</summary>
/// <param name="Path">The path below <c>/v1/</c>, as a policy names it.</param>
/// <param name="Namespace">Empty for none.</param>
internal sealed record VaultRequest(HttpMethod Method, string Path, string Namespace, FreeMap? Body = null)
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Whether the request lists the keys below its path.</summary>
    public bool IsList { get; init; }

    public TimeSpan Timeout { get; init; } = DefaultTimeout;

    /// <summary>Whether the request is retried while it exceeds a rate limit of Vault.</summary>
    public bool WaitsForQuota { get; init; } = true;

    /// <summary>What the token's policy must grant on the path, in the syntax of a policy.</summary>
    public string Capabilities
    {
        get => field ?? (IsList ? "\"list\"" : Method.Method switch { "GET" => "\"read\"", "DELETE" => "\"delete\"", _ => "\"update\"" });
        init;
    }

    public static VaultRequest Get(VaultMount mount, string path) => new(HttpMethod.Get, $"{mount.Path}/{path}", mount.Namespace);

    public static VaultRequest Put(VaultMount mount, string path, params KeyValuePair<string, object?>[] fields) =>
        new(HttpMethod.Put, $"{mount.Path}/{path}", mount.Namespace, new FreeMap(fields));

    public static VaultRequest Delete(VaultMount mount, string path) => new(HttpMethod.Delete, $"{mount.Path}/{path}", mount.Namespace);
}

/// <summary>A successful response from Vault.</summary>
internal sealed class VaultResponse(VaultRequest request, byte[] body)
{
    /// <summary>The JSON body, which reads as empty if the body is not a JSON object.</summary>
    public DataNode Json => field ??= JsonTree.Parse(body) ?? new DataNode("");

    public DataNode Data => Json["data"];

    public string Text => Encoding.UTF8.GetString(body);

    /// <exception cref="VaultException">The field is missing or empty.</exception>
    public string Require(string name, string section = "data") => Json[section][name].Text is { Length: > 0 } text
        ? text : throw new VaultException($"Vault's response to {request.Method} {request.Path} has no {name}");
}
