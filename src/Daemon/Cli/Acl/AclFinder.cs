using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>Resolves ACL objects by ID, ID prefix or name.</summary>
internal sealed class AclFinder(ConsulClient client)
{
    private const int IdLength = 36;

    /// <summary>Resolves an ID or ID prefix. Returns the full ID or an error.</summary>
    public async Task<(string Id, string? Error)> FindAsync(AclKind kind, string specified)
    {
        if (specified.Length > 0 && specified == kind.BuiltIn.Name) return (kind.BuiltIn.Id, null);
        if (specified.Length == IdLength) return (specified, null);
        (string[]? ids, string? error) = await ListAsync(
            kind, item => item.Text(kind.IdField).StartsWith(specified, StringComparison.Ordinal));
        string noun = kind == AclKind.BindingRule ? "rule" : kind.Noun;
        return ids switch
        {
            null => ("", error),
            [] => ("", $"No such {noun} ID with prefix: {specified}"),
            [var only] => (only, null),
            _ => ("", $"Partial {noun} ID is not unique"),
        };
    }

    public async Task<(string Id, string? Error)> FindNamedAsync(AclKind kind, string name)
    {
        (string[]? ids, string? error) = await ListAsync(kind, item => item.Text("Name") == name);
        return ids is [var first, ..] ? (first, null) : ("", error ?? $"No such {kind.Word} with name {name}");
    }

    private async Task<(string[]? Ids, string? Error)> ListAsync(AclKind kind, Func<JsonElement, bool> isMeant)
    {
        Reply reply = await client.GetAsync(kind.ListPath);
        return reply.TryRead(Ids, out string[]? ids, out string error) ? (ids, null) : (null, error);

        string[] Ids(JsonElement list) => [.. list.Items().Where(isMeant).Select(item => item.Text(kind.IdField))];
    }
}
