using Xunit.Sdk;
using Xunit.v3;

namespace Consul.Fast.Tests;

/// <summary>Marks a slow test class that must start early, so that it does not run on after all other classes have finished.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class StartsFirstAttribute : Attribute;

/// <summary>Orders the test classes of every project: marked classes first, then the rest by name.</summary>
public sealed class StartsFirstOrder : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
    [
        .. testCollections.OrderByDescending(static each => IsMarked(each.TestCollectionDisplayName))
            .ThenBy(static each => each.TestCollectionDisplayName, StringComparer.Ordinal),
    ];

    /// <summary>The name of a single-class collection contains the class name.</summary>
    private static bool IsMarked(string collection) =>
        collection.Split(' ').Any(static word => Type.GetType(word)?.IsDefined(typeof(StartsFirstAttribute), inherit: false) == true);
}
