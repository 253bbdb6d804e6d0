using System.Text.Encodings.Web;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Formats command results the same way as the results recorded from Consul's FSM.</summary>
internal static class ResultText
{
    public const string Fatal = "fatal";
    private const string Error = "error: ";

    private static readonly JsonSerializerOptions s_plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Applies one entry.</summary>
    public static string Apply(StateStore store, LogEntry entry)
    {
        var results = new object?[1];
        try
        {
            store.Apply([entry], results);
        }
        catch (FatalApplyException)
        {
            return Fatal;
        }

        return results[0] is ChunkedResult whole ? Format(whole.Value) : Format(results[0]);
    }

    /// <summary>Returns whether both results are errors. If a command has several errors, Consul may report any of them.</summary>
    public static bool AreRejections(string left, string right) => IsRejection(left) && IsRejection(right);

    public static bool IsRejection(string result) => result.StartsWith(Error, StringComparison.Ordinal);

    public static string Format(object? result) => result switch
    {
        ApplyError error => Error + error.Message,
        TxnResponse response => JsonSerializer.Serialize(response, s_plain).Replace(">", "\\u003e", StringComparison.Ordinal),
        LegacyAcl acl => JsonSerializer.Serialize(new { ID = acl.Id, acl.Name, acl.Type, acl.Rules, acl.CreateIndex, acl.ModifyIndex }),
        _ => JsonSerializer.Serialize(result),
    };
}
