namespace Consul.Fast.Daemon.Json;

/// <summary>Selects a JSON encoding, because Consul encodes the same struct differently in different endpoints.</summary>
internal enum JsonForm
{
    /// <summary>The catalog format, in which some lists are never null.</summary>
    Catalog,

    /// <summary>The format for transactions and files, in which null lists stay null.</summary>
    NullLists,

    /// <summary>The format for the agent's local services, which omits more empty fields.</summary>
    Api,

    /// <summary>The catalog format with the field names of newer Consul versions, some of which are lowercase.</summary>
    Newer,

    /// <summary>The catalog format, plus the lowercase names of <see cref="Newer"/>.</summary>
    BothSpellings,
}
