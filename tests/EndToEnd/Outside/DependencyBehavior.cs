namespace Consul.Fast.EndToEnd.Tests.Outside;

/// <summary>The simulated behavior of an external dependency.</summary>
internal enum DependencyBehavior
{
    Working,

    /// <summary>Responds after several seconds.</summary>
    Slow,

    /// <summary>Accepts requests but never responds.</summary>
    Silent,

    /// <summary>The host is reachable but refuses the connection or query.</summary>
    Refusing,
}
