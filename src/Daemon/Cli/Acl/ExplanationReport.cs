using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>Formats the result of <c>acl explain</c> as text or JSON.</summary>
/// <param name="Ignored">The token's policies and identities that do not apply in this datacenter.</param>
internal sealed record ExplanationReport(
    AclToken Token, AccessCheck Question, string Datacenter, string DefaultPolicy, AccessExplanation Explained,
    IReadOnlyList<string> Ignored)
{
    public string ToText()
    {
        string name = Question.Segment.Length > 0 ? " on " + GoText.Quote(Question.Segment) : "";
        var text = new StringBuilder();
        string description = Token.Description.Length > 0 ? $" ({TerminalText.Escape(Token.Description)})" : "";
        text.Append($"Token:       {Token.AccessorId}{description}\n");
        text.Append($"Question:    {Question.Resource}:{Question.Access}{name} in {Datacenter}\n");
        text.Append($"Answer:      {(Explained.IsAllowed ? "allowed" : "denied")}\n\n");
        if (Explained.Rules.Count == 0) text.Append($"No token rule matches, so the default policy applies: {DefaultPolicy}\n");
        else text.Append("Decided by:\n");
        foreach (DecidingRule rule in Explained.Rules) text.Append($"   {TerminalText.Escape(rule.Text)}\n      in {rule.Origin}\n");
        if (Ignored.Count > 0) text.Append("\nNot applicable in this datacenter:\n");
        foreach (string ignored in Ignored) text.Append($"   {ignored}\n");
        if (Explained.IsAllowed) return text.ToString().TrimEnd('\n');
        text.Append(Explained.Remedy is { } remedy
            ? $"\nTo allow access, add this rule to any of the token's policies:\n   {remedy}"
            : "\nAdding a rule cannot allow access: deny takes precedence over other rules for the same name. Change the deny rule.");
        return text.ToString();
    }

    public string ToJson() => CliJson.Text(Write);

    private void Write(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteString("AccessorID", Token.AccessorId);
        writer.WriteString("Resource", Question.Resource);
        writer.WriteString("Segment", Question.Segment);
        writer.WriteString("Access", Question.Access);
        writer.WriteString(nameof(Datacenter), Datacenter);
        writer.WriteBoolean("Allow", Explained.IsAllowed);
        writer.WriteString(nameof(DefaultPolicy), DefaultPolicy);
        writer.WriteStartArray("DecidedBy");
        foreach (DecidingRule rule in Explained.Rules)
        {
            writer.WriteStartObject();
            writer.WriteString("Rule", rule.Text);
            writer.WriteString("Source", rule.Origin);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteStartArray(nameof(Ignored));
        foreach (string ignored in Ignored) writer.WriteStringValue(ignored);
        writer.WriteEndArray();
        writer.WriteString("WouldAllow", Explained.Remedy ?? "");
        writer.WriteEndObject();
    }
}
