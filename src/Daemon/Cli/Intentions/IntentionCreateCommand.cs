using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary><c>consul intention create</c>: creates intentions through the legacy API, so that they get an ID.</summary>
internal sealed class IntentionCreateCommand : IntentionCommand
{
    private const int NotFound = 404;
    private const string TooManySlashes = "target can contain at most one '/'";

    private readonly Flag<bool> _allow;
    private readonly Flag<bool> _deny;
    private readonly Flag<bool> _file;
    private readonly Flag<bool> _replace;
    private readonly Flag<SortedDictionary<string, string>> _meta;

    public IntentionCreateCommand()
        : base("create")
    {
        _allow = Flags.Bool("allow", "Lets SRC call DST, which is the default.");
        _deny = Flags.Bool("deny", "Forbids SRC to call DST.");
        _file = Flags.Bool("file",
            "Treats each argument as a JSON file with one intention, or - as standard input. They are written in order, up to the "
            + "first error.");
        _replace = Flags.Bool("replace",
            "Overwrites an intention between the same two services, including its description and metadata, instead of failing.");
        _meta = Flags.Map("meta", "Stores this key=value with the intention. Repeat it for several pairs.");
    }

    public override string Synopsis => "Allows or denies calls from one service to another";

    protected override string Usage => """
        Usage: consul-fast intention create [options] SRC DST
        Usage: consul-fast intention create [options] -file FILE...

          Lets the service SRC call DST, or forbids that with -deny. Either name can be
          '*' for all services. Intentions with HTTP permissions, a JWT requirement or a
          peer's service need "config write" instead.

              $ consul-fast intention create shop orders
              $ consul-fast intention create -deny '*' orders
              $ consul-fast intention create -replace -file shop-orders.json
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_allow.Value && _deny.Value) return context.Fail("Only one of -allow or -deny may be specified.");
        (IReadOnlyList<Intention> intentions, string? problem) = _file.Value
            ? await ReadAsync(arguments, context)
            : ParseIntentions(arguments);
        if (problem is not null) return context.Fail($"Error: {problem}");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        foreach (Intention intention in intentions)
        {
            if (await ApplyAsync(client, intention, context) is { } error) return context.Fail(error);
        }

        return ExitCode.Success;
    }

    private async Task<string?> ApplyAsync(ConsulClient client, Intention intention, CommandContext context)
    {
        string source = GetSide(intention.SourceNamespace, intention.SourceName);
        string destination = GetSide(intention.DestinationNamespace, intention.DestinationName);
        string between = $"with source {GoText.Quote(source)} and destination {GoText.Quote(destination)}";
        if (_replace.Value)
        {
            Reply old = await client.GetAsync(ExactPath, Between(source, destination));
            if (old.Status != NotFound)
            {
                if (!old.TryRead(static root => root.Text("ID"), out string? id, out string unread))
                    return $"Error looking up intention for replacement {between}: {unread}";
                using ByteArrayContent changed = Body(intention);
                // An intention that was written by name, or in a config entry, has no ID.
                Reply replaced = id.Length == 0
                    ? await client.PutAsync(ExactPath, Between(source, destination), changed)
                    : await client.PutAsync($"{Path}/{id}", body: changed);
                return replaced.Error is { } rejection ? $"Error replacing intention {between}: {rejection}" : null;
            }
        }

        using ByteArrayContent body = Body(intention);
        string text = $"{source} => {destination} ({intention.Action})";
        Reply created = await client.SendAsync(HttpMethod.Post, Path, query: null, body);
        if (created.Error is { } error) return $"Error creating intention {GoText.Quote(text)}: {error}";
        context.Out.WriteLine($"Created: {text}");
        return null;
    }

    private (IReadOnlyList<Intention> Intentions, string? Error) ParseIntentions(string[] arguments)
    {
        if (arguments.Length != 2) return ([], "Must specify two arguments: source and destination");
        if (!TrySplit(arguments[0], out string sourceSpace, out string source)) return ([], "Invalid intention source: " + TooManySlashes);
        if (!TrySplit(arguments[1], out string space, out string destination))
            return ([], "Invalid intention destination: " + TooManySlashes);
        return ([new Intention
        {
            SourceNamespace = sourceSpace,
            SourceName = source,
            DestinationNamespace = space,
            DestinationName = destination,
            SourceType = SourceIntention.Consul,
            Action = _deny.Value ? SourceIntention.Deny : SourceIntention.Allow,
            Meta = _meta.Value.Count == 0 ? null : SortedMap<string>.Create(_meta.Value),
        }], null);
    }

    private static bool TrySplit(string text, out string space, out string name)
    {
        int slash = text.IndexOf('/', StringComparison.Ordinal);
        (space, name) = slash < 0 ? ("", text) : (text[..slash], text[(slash + 1)..]);
        return !name.Contains('/', StringComparison.Ordinal);
    }

    private static async Task<(IReadOnlyList<Intention> Intentions, string? Error)> ReadAsync(string[] paths, CommandContext context)
    {
        var intentions = new List<Intention>();
        foreach (string path in paths)
        {
            (ReadOnlyMemory<byte> text, string? unread) =
                path == "-" ? await TextInput.ReadStandardInputAsync(context) : TextInput.ReadFile(path);
            if (unread is not null) return ([], unread);
            if (!JsonInput.TryParseWhole(text, out JsonElement root, out string error))
            {
                // Consul reads the first value and ignores the rest.
                if (!JsonInput.TryParse(text, out root, out _)) return ([], error);
                context.Error.WriteLine($"Warning: {path}: ignoring the text after the first intention: {error}");
            }

            JsonFields fields = new JsonFields(root, "api.Intention").Lenient().RejectOtherPartitions();
            Intention intention = Read(fields);
            if (fields.Finish() is { } problem) return ([], problem);
            if (fields.Any("Permissions") is { ValueKind: JsonValueKind.Array } permissions && permissions.GetArrayLength() > 0)
                return ([], $"cannot create L7 intention from file {GoText.Quote(path)} using this CLI; use 'consul config write' instead");
            if (fields.String("SourcePeer").Length > 0 || fields.Any("JWT") is { ValueKind: JsonValueKind.Object })
                return ([], $"{GoText.Quote(path)} has SourcePeer or JWT, which only 'consul-fast config write' can set");
            intentions.Add(intention);
        }

        return (intentions, null);
    }

    private static Intention Read(JsonFields fields) => new()
    {
        Id = fields.String("ID"),
        Description = fields.String("Description"),
        SourceNamespace = fields.String("SourceNS"),
        SourceName = fields.String("SourceName"),
        DestinationNamespace = fields.String("DestinationNS"),
        DestinationName = fields.String("DestinationName"),
        SourceType = fields.String("SourceType"),
        Action = fields.String("Action"),
        Meta = fields.StringMap("Meta"),
    };

    private static string GetSide(string space, string name) => space is "" or Intention.DefaultNamespace ? name : $"{space}/{name}";

    private static ByteArrayContent Body(Intention intention) => new(JsonBytes.Encode(json => RecordJson.Write(json, intention)));
}
