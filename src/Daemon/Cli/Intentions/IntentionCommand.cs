using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary>Base class for the <c>consul intention</c> subcommands.</summary>
internal abstract class IntentionCommand(string verb) : ClientCommand(ClientFlagSets.Server | ClientFlagSets.Namespace)
{
    protected const string Path = "/v1/connect/intentions";
    protected const string ExactPath = Path + "/exact";

    private const string DefaultNamespace = "default";

    public sealed override string Name => "intention " + verb;

    protected static QueryText Between(string source, string destination) =>
        new QueryText().Add("source", source).Add("destination", destination);

    /// <summary>Formats an intention's source, destination and action: <c>web =&gt; db (allow)</c>.</summary>
    protected static string Describe(JsonElement intention)
    {
        int permissions = intention.Items("Permissions").Count();
        string detail = permissions switch
        {
            0 => intention.Text("Action"),
            1 => "1 permission",
            _ => $"{permissions} permissions",
        };
        return TerminalText.Escape($"{Side(intention, "Source")} => {Side(intention, "Destination")} ({detail})");
    }

    /// <summary>Returns the source or destination name, prefixed with its peer or a namespace that is not the default.</summary>
    protected static string Side(JsonElement intention, string side)
    {
        string name = intention.Text(side + "Name"), space = intention.Text(side + "NS");
        if (intention.Text(side + "Peer") is { Length: > 0 } peer) return $"peer:{peer}/{name}";
        return space is "" or DefaultNamespace ? name : $"{space}/{name}";
    }
}
