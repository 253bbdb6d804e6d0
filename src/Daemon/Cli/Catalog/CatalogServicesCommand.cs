using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Catalog;

/// <summary><c>consul catalog services</c>: lists the service names in the datacenter or on one node.</summary>
internal sealed class CatalogServicesCommand : ClientCommand
{
    private const int NamePadding = 6;

    private readonly Flag<string> _node;
    private readonly Flag<SortedDictionary<string, string>> _nodeMeta;
    private readonly Flag<bool> _tags;

    public CatalogServicesCommand()
        : base(ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _node = Flags.String("node", "Keeps only services with an instance on the node with this `id or name`.");
        _nodeMeta = Flags.Map("node-meta",
            "Keeps only services on nodes with this `key=value` in their metadata. Repeat it for several pairs. Ignored with -node.");
        _tags = Flags.Bool("tags", "Adds a column with the tags of all instances.");
    }

    public override string Name => "catalog services";

    public override string Synopsis => "Prints the names of the catalog's services";

    protected override string Usage => """
        Usage: consul-fast catalog services [options]

          Prints the sorted names of the services that the token may read, one per line,
          whatever their health.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } problem) return context.Fail(problem);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var query = new QueryText().AddIf(Shared.Stale, "stale");
        foreach ((string key, string value) in _nodeMeta.Value) query.Add("node-meta", $"{key}:{value}");
        bool ofNode = _node.Value.Length > 0;
        string path = ofNode ? "/v1/catalog/node/" + QueryText.EscapePath(_node.Value) : "/v1/catalog/services";
        Reply reply = await client.GetAsync(path, query);
        Func<JsonElement, SortedDictionary<string, SortedSet<string>>> read = ofNode ? ForNode : ForDatacenter;
        if (!reply.TryRead(read, out SortedDictionary<string, SortedSet<string>>? services, out string error))
        {
            return context.Fail($"Error listing services{(ofNode ? " for node" : "")}: {error}");
        }

        if (services.Count == 0) context.Error.WriteLine("No services match the given query - try expanding your search.");
        else context.Out.WriteLine(_tags.Value ? TagTable(services) : string.Join('\n', services.Keys));
        if (services.Count == 0) AclHint.Write(context, reply, ofNode ? "node:read and service:read" : "service:read");
        return ExitCode.Success;
    }

    private static SortedDictionary<string, SortedSet<string>> ForDatacenter(JsonElement root)
    {
        var services = new SortedDictionary<string, SortedSet<string>>(StringComparer.Ordinal);
        foreach (JsonProperty service in root.Members()) AddTags(services, service.Name, service.Value.Items());
        return services;
    }

    private static SortedDictionary<string, SortedSet<string>> ForNode(JsonElement root)
    {
        var services = new SortedDictionary<string, SortedSet<string>>(StringComparer.Ordinal);
        foreach (JsonProperty service in root.Members("Services"))
        {
            AddTags(services, service.Value.Text("Service"), service.Value.Items("Tags"));
        }

        return services;
    }

    private static void AddTags(SortedDictionary<string, SortedSet<string>> services, string name, IEnumerable<JsonElement> tags)
    {
        name = TerminalText.Escape(name);
        if (!services.TryGetValue(name, out SortedSet<string>? all))
        {
            all = new SortedSet<string>(StringComparer.Ordinal);
            services.Add(name, all);
        }

        foreach (JsonElement tag in tags) all.Add(TerminalText.Escape(tag.Text()));
    }

    private static string TagTable(SortedDictionary<string, SortedSet<string>> services)
    {
        int width = services.Keys.Max(static name => name.Length) + NamePadding;
        return string.Join('\n', services.Select(service => service.Key.PadRight(width) + string.Join(',', service.Value))).Trim();
    }
}
