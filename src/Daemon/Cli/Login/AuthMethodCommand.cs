using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>Base class for commands that print auth methods.</summary>
internal abstract class AuthMethodCommand : ObjectCommand
{
    protected const string Path = "/v1/acl/auth-method";

    protected static string PathOf(string name) => $"{Path}/{Uri.EscapeDataString(name)}";

    protected static void Write(TextWriter output, JsonElement method, bool hasIndexes)
    {
        output.WriteLine($"Name:          {method.Text("Name")}");
        output.WriteLine($"Type:          {method.Text("Type")}");
        if (method.Text("DisplayName") is { Length: > 0 } shown) output.WriteLine($"DisplayName:   {TerminalText.Escape(shown)}");
        output.WriteLine($"Description:   {TerminalText.Escape(method.Text("Description"))}");
        if (method.Text("MaxTokenTTL") is { Length: > 0 } time) output.WriteLine($"MaxTokenTTL:   {time}");
        if (method.Text("TokenLocality") is { Length: > 0 } locality) output.WriteLine($"TokenLocality: {locality}");
        if (hasIndexes)
        {
            output.WriteLine($"Create Index:  {method.Number("CreateIndex")}");
            output.WriteLine($"Modify Index:  {method.Number("ModifyIndex")}");
        }

        output.WriteLine("Config:");
        output.Write(method.Field("Config") is { ValueKind: JsonValueKind.Object } config ? CliJson.Text(config.WriteTo, size: 2) : "null");
    }

    protected static ByteArrayContent Body(AclAuthMethod method)
    {
        using var body = new MemoryStream();
        using (var writer = new Utf8JsonWriter(body, JsonLayout.Compact)) RecordJson.Write(writer, method);
        return new ByteArrayContent(body.ToArray());
    }

    protected static string NotFound(string name) => $"Auth method not found with name {GoText.Quote(name)}";
}
