using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Peering;

/// <summary>Base class of the <c>peering</c> commands: checks <c>-name</c> and <c>-format</c>, and connects to the agent.</summary>
internal abstract class PeeringCommand : ClientCommand
{
    private readonly Flag<string>? _name;
    private readonly Flag<string>? _format;

    protected PeeringCommand(bool hasName, bool hasFormat)
        : base(ClientFlagSets.Client)
    {
        if (hasName) _name = Flags.String("name", "The local name of the peering. Required.");
        if (hasFormat) _format = Flags.String("format", "Prints text (pretty) or JSON (json).", "pretty");
    }

    protected string PeerName => _name?.Value ?? "";

    /// <summary>The path of the peering that <c>-name</c> selects.</summary>
    protected string PeeringPath => "/v1/peering/" + QueryText.EscapePath(PeerName);

    protected bool IsJson => _format?.Value == "json";

    protected sealed override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_name is { Value: "" }) return context.Fail("Missing the required -name flag");
        if (_format is { Value: not ("pretty" or "json") }) return context.Fail("Invalid format, valid formats are {json|pretty}");
        using ConsulClient? client = Connect(context);
        return client is null ? ExitCode.Error : await RunAsync(client, context);
    }

    protected abstract Task<int> RunAsync(ConsulClient client, CommandContext context);

    /// <summary>Prints a JSON response on one line, as Consul does.</summary>
    protected static string FormatCompact(JsonElement value) =>
        Encoding.UTF8.GetString(JsonBytes.Encode(value.WriteTo, new() { Encoder = GoJsonEncoder.Instance }));

    protected static SortedMap<string>? ToMeta(Flag<SortedDictionary<string, string>> flag) =>
        flag.Value.Count == 0 ? null : SortedMap<string>.Create(flag.Value);

    /// <summary>Reads the selected peering, and prints the text that <paramref name="format"/> makes of it.</summary>
    protected async Task<int> PrintPeeringAsync(
        ConsulClient client, CommandContext context, Func<JsonElement, string> format)
    {
        Reply reply = await client.GetAsync(PeeringPath);
        if (reply.Status == 404) return context.Fail($"No peering with name {PeerName} found.");
        if (!reply.TryRead(format, out string? text, out string error)) return context.Fail($"Error reading peering: {error}");
        if (text.Length > 0) context.Out.WriteLine(text);
        return ExitCode.Success;
    }
}
