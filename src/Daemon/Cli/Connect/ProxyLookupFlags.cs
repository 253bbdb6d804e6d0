using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Connect;

/// <summary>The flags that select where a proxy's registration is read. Methods throw <see cref="CommandException"/>.</summary>
internal sealed class ProxyLookupFlags(FlagSet flags)
{
    private readonly Flag<string> _node =
        flags.String("node-name", "Read the registration of -proxy-id from this node in the catalog, instead of the local agent.");

    private readonly Flag<string> _partition = flags.String("partition", "The admin partition. Only default exists.");

    /// <summary>Empty for the local agent.</summary>
    public string Node => _node.Value;

    public void Validate(string proxyId)
    {
        if (Unsupported.CheckPartition(_partition.Value) is { } error) throw new CommandException(error);
        if (Node.Length > 0 && proxyId.Length == 0) throw new CommandException("'-node-name' requires '-proxy-id'");
    }

    /// <summary>Returns a registration, merged with its central configuration, and its datacenter.</summary>
    /// <param name="errorPrefix">The start of the error message.</param>
    public async Task<(JsonElement Service, string Datacenter)> ReadAsync(ConsulClient client, string id, string errorPrefix)
    {
        Reply reply = Node.Length == 0
            ? await client.GetAsync($"/v1/agent/service/{QueryText.EscapePath(id)}")
            : await client.GetAsync($"/v1/catalog/node-services/{QueryText.EscapePath(Node)}", new QueryText().Add("merge-central-config"));
        if (!reply.TryRead(Select, out (JsonElement, string)[]? found, out string error))
            throw new CommandException($"{errorPrefix}: {error}");
        return found is [var only] ? only : throw new CommandException(
            $"{errorPrefix}: node {GoText.Quote(Node)} has no service {GoText.Quote(id)} that the token can read");

        (JsonElement, string)[] Select(JsonElement body) => Node.Length == 0 ? [(body.Clone(), body.Text("Datacenter"))] :
        [
            .. from service in body.Items("Services")
               where service.Text("ID") == id
               select (service.Clone(), body.Field("Node").Text("Datacenter")),
        ];
    }
}
