using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary>Base class for the <c>consul kv</c> subcommands.</summary>
internal abstract class KvCommand() : ClientCommand(ClientFlagSets.Server | ClientFlagSets.Namespace)
{
    /// <summary>Strips a leading slash from a key. Users often type one, but keys never start with a slash.</summary>
    protected static string CleanKey(string key) => key.StartsWith('/') ? key[1..] : key;

    protected static string GetPath(string key) => KeyClient.GetPath(key);

    /// <summary>A Consul agent would ignore the <c>ttl</c> parameter, but it rejects the unknown field in a transaction.</summary>
    protected static async Task<RpcResult<bool>> SupportsTtlAsync(ConsulClient client)
    {
        byte[] probe = """[{"KV":{"Verb":"check-not-exists","Key":"ttl","TTL":""}}]"""u8.ToArray();
        Reply reply = await client.PutAsync("/v1/txn", new QueryText(), new ByteArrayContent(probe));
        return reply.Status is 200 or 400 or 409 ? reply.Status != 400 : RpcResult<bool>.Fail(reply.Error!);
    }
}
