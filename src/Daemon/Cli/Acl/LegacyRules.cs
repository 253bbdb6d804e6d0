using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>Reads the rules embedded in a legacy token.</summary>
/// <param name="settings">The settings that <paramref name="client"/> was created with.</param>
internal sealed class LegacyRules(ConsulClient client, ClientSettings settings)
{
    /// <param name="isSecret">Whether the token is identified by its secret ID rather than its accessor ID.</param>
    public async Task<(string Rules, string? Error)> ReadAsync(string token, bool isSecret)
    {
        (Reply? reply, string? error) = isSecret ? await ReadSelfAsync(settings, token) : await ReadAccessorAsync(token);
        if (reply is null) return ("", error);
        if (!reply.TryRead(static root => AclText.Read(root, RecordInput.AclToken), out AclToken? found, out string problem))
            return ("", $"Error reading token: {problem}");
        return found.Rules.Length == 0 ? ("", "Token is not a legacy token with rules") : (found.Rules, null);
    }

    /// <summary>Reads the token for a secret ID, authenticating with that secret only.</summary>
    public static async Task<(Reply? Reply, string? Error)> ReadSelfAsync(ClientSettings settings, string secret)
    {
        if (!ConsulClient.TryCreate(settings with { Token = secret, TokenFile = "" }, out ConsulClient? bearer, out string error))
            return (null, error);
        using (bearer) return (await bearer!.GetAsync("/v1/acl/token/self"), null);
    }

    private async Task<(Reply? Reply, string? Error)> ReadAccessorAsync(string accessor)
    {
        (string id, string? error) = await new AclFinder(client).FindAsync(AclKind.Token, accessor);
        return error is null ? (await client.GetAsync($"/v1/acl/token/{id}"), null) : (null, error);
    }
}
