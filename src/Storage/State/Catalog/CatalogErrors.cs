namespace Consul.Fast.Storage.State;

/// <summary>Error messages shared by the catalog writers.</summary>
public static class CatalogErrors
{
    public const string MissingNode = "Missing node registration";
    public const string MissingService = "Missing service registration";

    /// <summary>A check lookup lacks the node or the check ID.</summary>
    public const string MissingKey = "index error: object is missing a value for this index";
}
