using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker.Tests.Support.Librdkafka;

/// <summary>Makes Confluent.Kafka use the librdkafka of its own package. Its first choice needs libraries that Debian lacks, and it would
/// then load the machine's <c>librdkafka.so</c>, which is too old on a machine with the package librdkafka-dev.</summary>
internal static class OwnLibrdkafka
{
    [ModuleInitializer]
    internal static void Use() => NativeLibrary.SetDllImportResolver(
        typeof(Confluent.Kafka.Library).Assembly,
        static (name, _, _) => name == "librdkafka" && OperatingSystem.IsLinux() && NativeLibrary.TryLoad(PortablePath, out var library)
            ? library
            : IntPtr.Zero);

    private static string PortablePath => Path.Combine(
        AppContext.BaseDirectory, "runtimes", $"linux-{RuntimeInformation.ProcessArchitecture}".ToLowerInvariant(), "native",
        "centos8-librdkafka.so");
}
