namespace Consul.Fast.Storage.State;

/// <summary>The verbs of catalog and session operations in transactions. KV verbs are defined in <c>KvsOp</c>.</summary>
internal static class TxnVerbs
{
    public const string Get = "get";
    public const string Set = "set";
    public const string Cas = "cas";
    public const string Delete = "delete";
    public const string DeleteCas = "delete-cas";
}
