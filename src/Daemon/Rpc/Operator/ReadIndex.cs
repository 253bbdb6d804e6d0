using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The log position that a follower must have applied before it serves a read in place of the leader.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Index">The leader's commit index.</param>
/// <param name="AclSettings">The leader's settings that decide what a token may read. A follower with other settings must forward.</param>
[ConsulStruct]
public sealed record ReadIndex(ulong Term, ulong Index, string AclSettings)
{
    /// <summary>Servers of different releases compare this text, and a follower forwards its reads while it differs.</summary>
    /// <remarks><c>mesh_read</c> remains only for the rolling upgrade from 0.5.0.</remarks>
    internal static string FormatAclSettings(AgentConfig config) => config.Acl.Enabled
        ? $"default_policy={config.Acl.DefaultPolicy},down_policy={config.Acl.DownPolicy},"
            + $"enable_key_list_policy={config.Acl.EnableKeyListPolicy},mesh_read={config.ApiVersion == ApiVersion.V121}"
        : "disabled";
}
