using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>
/// The JSON fields that Consul's CLI prints for an object. Their order, and which ones are omitted, differ from the HTTP API.
/// </summary>
/// <param name="fields">Each field's name and the JSON to print if the field is missing, or null to omit a missing field.</param>
internal sealed class ApiShape(params (string Name, string? Missing)[] fields)
{
    private const string Text = "\"\"";
    private const string Number = "0";
    private const string Null = "null";

    private static readonly (string, string?)[] s_tokenHead =
    [
        ("CreateIndex", Number), ("ModifyIndex", Number), ("AccessorID", Text), ("SecretID", Text), ("Description", Text),
        ("Policies", null), ("Roles", null), ("ServiceIdentities", null), ("NodeIdentities", null), ("TemplatedPolicies", null),
        ("Local", "false"), ("AuthMethod", null),
    ];

    public static readonly ApiShape Token = new(
    [
        ("ExpandedPolicies", null), ("ExpandedRoles", null), ("AgentACLDefaultPolicy", null), ("AgentACLDownPolicy", null),
        ("ResolvedByAgent", null),
        .. s_tokenHead, ("ExpirationTTL", null), ("ExpirationTime", null), ("CreateTime", "\"0001-01-01T00:00:00Z\""), ("Hash", null),
        ("Rules", null),
    ]);

    public static readonly ApiShape ListedToken = new(
        [.. s_tokenHead, ("ExpirationTime", null), ("CreateTime", "\"0001-01-01T00:00:00Z\""), ("Hash", Null), ("Legacy", "false")]);

    public static readonly ApiShape Policy = new(
        ("ID", Text), ("Name", Text), ("Description", Text), ("Rules", Text), ("Datacenters", Null), ("Hash", Null),
        ("CreateIndex", Number), ("ModifyIndex", Number));

    public static readonly ApiShape ListedPolicy = new(
        ("ID", Text), ("Name", Text), ("Description", Text), ("Datacenters", Null), ("Hash", Null),
        ("CreateIndex", Number), ("ModifyIndex", Number));

    public static readonly ApiShape Role = new(
        ("ID", Text), ("Name", Text), ("Description", Text), ("Policies", null), ("ServiceIdentities", null), ("NodeIdentities", null),
        ("TemplatedPolicies", null), ("Hash", Null), ("CreateIndex", Number), ("ModifyIndex", Number));

    /// <summary>Prints the fields of the HTTP API.</summary>
    public static readonly ApiShape Unchanged = new();

    /// <summary>Formats an object or an array of objects.</summary>
    public string Print(JsonElement value) => CliJson.Text(writer =>
    {
        if (value.ValueKind != JsonValueKind.Array)
        {
            Write(writer, value);
            return;
        }

        writer.WriteStartArray();
        foreach (JsonElement item in value.EnumerateArray()) Write(writer, item);
        writer.WriteEndArray();
    });

    private void Write(Utf8JsonWriter writer, JsonElement value)
    {
        if (fields.Length == 0)
        {
            value.WriteTo(writer);
            return;
        }

        writer.WriteStartObject();
        foreach ((string name, string? missing) in fields)
        {
            JsonElement field = value.Field(name);
            bool isSpecified = field.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);
            if (!isSpecified && missing is null) continue;
            writer.WritePropertyName(name);
            if (isSpecified) field.WriteTo(writer);
            else writer.WriteRawValue(missing!);
        }

        writer.WriteEndObject();
    }
}
