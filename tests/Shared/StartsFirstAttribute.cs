using Xunit.Abstractions;

namespace Consul.Fast.Tests;

/// <summary>Marks a class that takes so long that it must not start late, when the others would be over before it.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class StartsFirstAttribute : Attribute;

/// <summary>Orders the classes of every test project: the marked ones, then the others by name.</summary>
public sealed class StartsFirstOrder : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(IsMarked).ThenBy(static collection => collection.DisplayName, StringComparer.Ordinal);

    /// <summary>The collection of a single class has a name that ends with that of the class.</summary>
    private static bool IsMarked(ITestCollection collection) =>
        Type.GetType(collection.DisplayName.Split(' ')[^1])?.IsDefined(typeof(StartsFirstAttribute), inherit: false) == true;
}
