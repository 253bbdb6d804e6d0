using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>Base class for commands that print binding rules.</summary>
internal abstract class BindingRuleCommand : ObjectCommand
{
    protected const string Path = "/v1/acl/binding-rule";
    protected const string ListPath = "/v1/acl/binding-rules";

    private const int WholeId = 36;

    protected static string PathOf(string id) => $"{Path}/{Uri.EscapeDataString(id)}";

    /// <summary>Resolves an ID prefix to the full ID. Returns null and an error message on failure.</summary>
    public static async Task<(string? Id, string Error)> FindAsync(ConsulClient client, string beginning)
    {
        if (beginning.Length == WholeId) return (beginning, "");
        Reply reply = await client.GetAsync(ListPath);
        if (!reply.TryRead(IdsOf, out List<string>? ids, out string error)) return (null, "Error determining binding rule ID: " + error);
        ids.RemoveAll(id => !id.StartsWith(beginning, StringComparison.Ordinal));
        return ids.Count switch
        {
            1 => (ids[0], ""),
            0 => (null, $"Error determining binding rule ID: No such rule ID with prefix: {beginning}"),
            _ => (null, "Error determining binding rule ID: Partial rule ID is not unique"),
        };
    }

    protected static void Write(TextWriter output, JsonElement rule, bool hasIndexes)
    {
        output.WriteLine($"ID:           {rule.Text("ID")}");
        WriteFields(output, rule, hasIndexes, "");
    }

    protected static void WriteFields(TextWriter output, JsonElement rule, bool hasIndexes, string indent)
    {
        output.WriteLine($"{indent}AuthMethod:   {rule.Text("AuthMethod")}");
        output.WriteLine($"{indent}Description:  {TerminalText.Escape(rule.Text("Description"))}");
        output.WriteLine($"{indent}BindType:     {rule.Text("BindType")}");
        output.WriteLine($"{indent}BindName:     {TerminalText.Escape(rule.Text("BindName"))}");
        // The spelling depends on the agent's API version.
        string variable = rule.Field("BindVars").Text("name") is { Length: > 0 } newer ? newer : rule.Field("BindVars").Text("Name");
        if (variable.Length > 0)
            output.WriteLine($"{indent}BindVars:     name={TerminalText.Escape(variable)}");
        output.WriteLine($"{indent}Selector:     {TerminalText.Escape(rule.Text("Selector"))}");
        if (hasIndexes) WriteIndexes(output, rule, indent);
    }

    protected static ByteArrayContent Body(AclBindingRule rule)
    {
        using var body = new MemoryStream();
        using (var writer = new Utf8JsonWriter(body, JsonLayout.Compact)) RecordJson.Write(writer, rule);
        return new ByteArrayContent(body.ToArray());
    }

    private static List<string> IdsOf(JsonElement rules) => [.. rules.Items().Select(static rule => rule.Text("ID"))];
}
