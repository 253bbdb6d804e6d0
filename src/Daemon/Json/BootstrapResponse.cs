using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>
/// The response to an ACL bootstrap. The token's secret is repeated in the leading <c>ID</c> field, as in the legacy ACL system.
/// </summary>
[ConsulStruct]
public sealed record BootstrapResponse
{
    [Field("ID")]
    public string Id { get; init; } = "";

    [Inline("AccessorID", "SecretID", "Description", "Policies", "Roles", "ServiceIdentities", "NodeIdentities", "Rules", "Local")]
    [Inline("AuthMethod", "ExpirationTime", "ExpirationTTL", "CreateTime", "Hash", "CreateIndex", "ModifyIndex")]
    public AclToken Token { get; init; } = new();
}
