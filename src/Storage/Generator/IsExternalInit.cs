namespace System.Runtime.CompilerServices;

/// <summary>Required by the compiler for records; missing from the framework that source generators target.</summary>
internal static class IsExternalInit;
