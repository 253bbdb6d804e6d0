using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// Replaces the management token of a cluster's directory. A retired token loses its permissions but is not deleted, because a leader of an
/// older version would create it again from <c>initial_management</c>. Methods throw <see cref="CommandException"/> if a request fails.
/// </summary>
/// <param name="settings">The settings for requests to the primary datacenter.</param>
internal sealed class ManagementToken(ClusterDirectory directory, ClientSettings settings)
{
    private const string Description = "Management token";

    /// <summary>The directory has a working token at every step, so an interrupted rotation can be run again.</summary>
    public async Task RotateAsync()
    {
        string next = NewHost.CreateSecret();
        await CreateAsync(next, creator: directory.ReadToken());
        directory.ReplaceToken(next);
        await RevokeRetiredAsync();
    }

    /// <summary>Repeats the rotations that a restored snapshot does not contain. Returns whether it lacked the current token.</summary>
    public async Task<bool> RestoreAsync()
    {
        string current = directory.ReadToken();
        bool isMissing = await FindAsync(current) is null;
        if (isMissing)
        {
            if ((await FindPrivilegedAsync()).LastOrDefault() is not { } restored) return false;
            await CreateAsync(current, creator: restored.SecretId);
        }

        await RevokeRetiredAsync();
        return isMissing;
    }

    private async Task CreateAsync(string secret, string creator)
    {
        var token = new NewTokenBody(secret, Description, [], [new AclLink(AclPolicy.GlobalManagementId)]);
        await PutAsync("/v1/acl/token", CliJson.Text(writer => RecordJson.Write(writer, token)), creator, "creating the management token");
    }

    private async Task RevokeRetiredAsync()
    {
        foreach (AclToken token in await FindPrivilegedAsync())
        {
            AclToken revoked = token with
            {
                Description = "Retired management token. Delete it only if no server has it as initial_management",
                Policies = null,
                Roles = null,
            };
            await PutAsync(
                $"/v1/acl/token/{token.AccessorId}", CliJson.Text(writer => RecordJson.Write(writer, revoked)), directory.ReadToken(),
                "revoking the old management token");
        }
    }

    /// <summary>Returns the retired tokens that still have permissions, oldest first.</summary>
    private async Task<List<AclToken>> FindPrivilegedAsync()
    {
        List<AclToken> tokens = [];
        // An interrupted rotation may have listed the current token.
        foreach (string secret in directory.ReadRetiredTokens().Except([directory.ReadToken()]))
        {
            if (await FindAsync(secret) is { } token and ({ Policies.Count: > 0 } or { Roles.Count: > 0 })) tokens.Add(token);
        }

        return tokens;
    }

    private Task<AclToken?> FindAsync(string secret) => HostTokenClient.FindAsync(settings, secret, Description);

    private async Task PutAsync(string path, string json, string secret, string action)
    {
        using ConsulClient client = RunningCluster.CreateClient(settings with { TokenFile = "", Token = secret });
        using var body = new StringContent(json);
        RunningCluster.Check(await client.PutAsync(path, body: body), action);
    }
}
