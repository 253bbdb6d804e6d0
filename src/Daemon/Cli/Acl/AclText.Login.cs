using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <content>Auth methods and binding rules.</content>
internal sealed partial class AclText
{
    public string AuthMethod(JsonElement method)
    {
        Line("Name:          ", method.Text("Name"));
        Line("Type:          ", method.Text("Type"));
        LineIfSet("DisplayName:   ", method.Text("DisplayName"));
        Line("Description:   ", method.Text("Description"));
        LineIfSet("MaxTokenTTL:   ", method.Text("MaxTokenTTL"));
        LineIfSet("TokenLocality: ", method.Text("TokenLocality"));
        AddIndexes("", 15, method);
        string config = method.Field("Config") is { ValueKind: JsonValueKind.Object } map ? CliJson.Text(map.WriteTo, size: 2) : "null";
        return _text.Append("Config:\n").Append(config).ToString();
    }

    public string AuthMethods(JsonElement list)
    {
        foreach (JsonElement method in list.Items())
        {
            Line("", method.Text("Name") + ":");
            Line("   Type:         ", method.Text("Type"));
            LineIfSet("   DisplayName:  ", method.Text("DisplayName"));
            Line("   Description:  ", method.Text("Description"));
            AddIndexes("   ", 14, method);
        }

        return _text.ToString();
    }

    public string BindingRule(JsonElement rule)
    {
        Line("ID:           ", rule.Text("ID"));
        AddBindingRule(rule, "");
        return _text.ToString();
    }

    public string BindingRules(JsonElement list)
    {
        foreach (JsonElement rule in list.Items())
        {
            Line("", rule.Text("ID") + ":");
            AddBindingRule(rule, "   ");
        }

        return _text.ToString();
    }

    private void AddBindingRule(JsonElement rule, string indent)
    {
        Line(indent + "AuthMethod:   ", rule.Text("AuthMethod"));
        Line(indent + "Description:  ", rule.Text("Description"));
        Line(indent + "BindType:     ", rule.Text("BindType"));
        Line(indent + "BindName:     ", rule.Text("BindName"));
        // The spelling depends on the agent's API version.
        string variable = rule.Field("BindVars").Text("name") is { Length: > 0 } newer ? newer : rule.Field("BindVars").Text("Name");
        LineIfSet(indent + "BindVars:     name=", variable);
        Line(indent + "Selector:     ", rule.Text("Selector"));
        AddIndexes(indent, 14, rule);
    }

    private void AddIndexes(string indent, int width, JsonElement item)
    {
        if (meta) AddIndexes(indent, width, item.Number("CreateIndex"), item.Number("ModifyIndex"));
    }

    private void LineIfSet(string label, string value)
    {
        if (value.Length > 0) Line(label, value);
    }
}
