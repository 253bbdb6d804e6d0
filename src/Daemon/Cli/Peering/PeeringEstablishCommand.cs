using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary><c>consul peering establish</c>: connects to the cluster that generated a token.</summary>
internal sealed class PeeringEstablishCommand : PeeringCommand
{
    private readonly Flag<SortedDictionary<string, string>> _meta;
    private readonly Flag<string> _token;

    public PeeringEstablishCommand()
        : base(hasName: true, hasFormat: false)
    {
        _meta = Flags.Map("meta", "Metadata of the peering, as `key=value`. Repeat it for several pairs.");
        _token = Flags.String("peering-token", "The other cluster's `token`, @FILE to read it from a file, or - for stdin. Required.");
    }

    public override string Name => "peering establish";

    public override string Synopsis => "Establishes a peering with a token";

    protected override string Usage => """
        Usage: consul-fast peering establish [options] -name=NAME -peering-token=TOKEN

          Connects this cluster to the one that generated the token. The leader must be
          able to reach that cluster's servers. A token works only once.

              $ consul-fast peering establish -name=east -peering-token=@west.token
        """;

    protected override async Task<int> RunAsync(ConsulClient client, CommandContext context)
    {
        if (_token.Value.Length == 0) return context.Fail("Missing the required -peering-token flag");
        if (File.Exists(_token.Value)) return context.Fail("-peering-token names a file; put @ before its name");
        (string token, string? unread) = await TextInput.ReadStringAsync(_token.Value, context);
        if (unread is not null) return context.Fail($"Error reading the peering token: {HideToken(unread)}");
        var request = new PeeringEstablishRequest { PeerName = PeerName, PeeringToken = token.Trim(), Meta = ToMeta(_meta) };
        using var body = new ByteArrayContent(JsonBytes.Encode(writer => RecordJson.Write(writer, request)));
        Reply reply = await client.SendAsync(HttpMethod.Post, "/v1/peering/establish", query: null, body);
        if (reply.Error is { } error) return context.Fail($"Error establishing peering for {PeerName}: {error}");
        context.Out.WriteLine($"Successfully established peering connection with {PeerName}");
        return ExitCode.Success;
    }

    /// <summary>A file error quotes the name after the @, which may be the token itself. Every token is JSON in Base64.</summary>
    private string HideToken(string error) => _token.Value == "@" || _token.Value.Contains("eyJ", StringComparison.Ordinal)
        ? "@ must be followed by a file name; pass the token itself without @" : error;
}
