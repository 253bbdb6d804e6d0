using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary><c>consul peering generate-token</c>: creates a peering that waits to be dialed, and prints its token.</summary>
internal sealed class PeeringGenerateTokenCommand : PeeringCommand
{
    private readonly Flag<SortedDictionary<string, string>> _meta;
    private readonly Flag<List<string>> _addresses;

    public PeeringGenerateTokenCommand()
        : base(hasName: true, hasFormat: true)
    {
        _meta = Flags.Map("meta", "Metadata of a new peering, as `key=value`. Repeat it for several pairs.");
        _addresses = Flags.Strings(
            "server-external-addresses",
            "Comma-separated host:port `addresses` that the peer dials instead of the servers' own, such as a load balancer's.");
    }

    public override string Name => "peering generate-token";

    public override string Synopsis => "Prints a token with which another cluster can peer";

    protected override string Usage => """
        Usage: consul-fast peering generate-token [options] -name=NAME

          Prints a token with which one other cluster can establish a peering with this
          one. The token is a secret. A new token for the same name voids an unused one,
          and does not interrupt a connected peering.

              $ consul-fast peering generate-token -name=west > west.token
        """;

    protected override async Task<int> RunAsync(ConsulClient client, CommandContext context)
    {
        var request = new PeeringGenerateTokenRequest
        {
            PeerName = PeerName,
            Meta = ToMeta(_meta),
            ServerExternalAddresses = string.Join(',', _addresses.Value)
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        };
        using var body = new ByteArrayContent(JsonBytes.Encode(writer => RecordJson.Write(writer, request)));
        Reply reply = await client.SendAsync(HttpMethod.Post, "/v1/peering/token", query: null, body);
        if (!reply.TryRead(root => IsJson ? FormatCompact(root) : root.Text("PeeringToken"), out string? text, out string error))
            return context.Fail($"Error generating peering token for {PeerName}: {error}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }
}
