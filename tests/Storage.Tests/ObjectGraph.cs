using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Consul.Fast.Storage.Tests;

/// <summary>Counts the objects that are reachable from a root, which the GC has to mark.</summary>
internal sealed class ObjectGraph
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly MethodInfo s_readInlineArray =
        typeof(ObjectGraph).GetMethod(nameof(ReadInlineArray), BindingFlags.Static | BindingFlags.NonPublic)!;

    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);

    public static int Count(object root)
    {
        var graph = new ObjectGraph();
        graph.Visit(root);
        return graph._seen.Count;
    }

    private static TItem[] ReadInlineArray<TArray, TItem>(TArray array, int length) =>
        MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<TArray, TItem>(ref array), length).ToArray();

    private static IEnumerable<object?> GetContents(object value)
    {
        Type type = value.GetType();
        if (value is Array array) return type.GetElementType()!.IsPrimitive ? [] : array.Cast<object?>();
        if (type.GetCustomAttribute<InlineArrayAttribute>() is { } inline)
        {
            // Reflection sees only the first element of an inline array.
            MethodInfo read = s_readInlineArray.MakeGenericMethod(type, type.GetFields(Declared)[0].FieldType);
            return GetContents(read.Invoke(null, [value, inline.Length])!);
        }

        var fields = new List<FieldInfo>();
        for (Type? level = type; level is not null; level = level.BaseType) fields.AddRange(level.GetFields(Declared));
        return fields.Where(static field => !field.FieldType.IsPrimitive).Select(field => field.GetValue(value));
    }

    private void Visit(object? value)
    {
        if (value is null || (!value.GetType().IsValueType && !_seen.Add(value))) return;
        foreach (object? content in GetContents(value)) Visit(content);
    }
}
