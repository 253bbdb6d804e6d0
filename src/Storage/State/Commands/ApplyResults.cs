namespace Consul.Fast.Storage.State;

/// <summary>Cached boxed results for conditional commands.</summary>
internal static class ApplyResults
{
    private static readonly object True = true;
    private static readonly object False = false;

    public static object From(bool verdict) => verdict ? True : False;
}
