using Xunit.Abstractions;

namespace Consul.Fast.Tests;

/// <summary>Marks a slow test class that must start early, so that it does not run on after all other classes have finished.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class StartsFirstAttribute : Attribute;

/// <summary>Orders the test classes of every project: marked classes first, then the rest by name.</summary>
public sealed class StartsFirstOrder : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(IsMarked).ThenBy(static collection => collection.DisplayName, StringComparer.Ordinal);

    /// <summary>The name of a single-class collection ends with the class name.</summary>
    private static bool IsMarked(ITestCollection collection) =>
        Type.GetType(collection.DisplayName.Split(' ')[^1])?.IsDefined(typeof(StartsFirstAttribute), inherit: false) == true;
}
