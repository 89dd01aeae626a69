using System.Globalization;
using System.Reflection;
using Xunit.Sdk;

[assembly: ActorBroker.Tests.Unit.CaseCounts.Track]

namespace ActorBroker.Tests.Unit;

/// <summary>Decides how many cases a property or fuzz test tries.</summary>
/// <remarks><c>.ci/long</c> finds these tests by their <c>Category=Property</c> trait, so a test that lacks the trait fails here.</remarks>
internal static class CaseCounts
{
    private static readonly AsyncLocal<MethodInfo?> Running = new();

    /// <summary>Returns the multiplier for FsCheck cases in a search for new failures, or null in an ordinary run.</summary>
    public static int? SearchFactor() =>
        int.TryParse(Setting("ACTORBROKER_PROPERTY_RUNS"), CultureInfo.InvariantCulture, out var factor) ? factor : null;

    public static int FuzzCases(int ordinary, int extended) => Setting("ACTORBROKER_LONG_TESTS") == "1" ? extended : ordinary;

    private static string? Setting(string variable)
    {
        var test = Running.Value ?? throw new InvalidOperationException("Only a running test can ask for its number of cases.");
        Assert.True(HasTrait(test) || HasTrait(test.ReflectedType!), $"Add [Trait(\"Category\", \"Property\")] to '{test.Name}'.");
        return Environment.GetEnvironmentVariable(variable);
    }

    private static bool HasTrait(MemberInfo member) => member.CustomAttributes.Any(attribute =>
        attribute.AttributeType == typeof(TraitAttribute)
        && attribute.ConstructorArguments is [{ Value: "Category" }, { Value: "Property" }]);

    [AttributeUsage(AttributeTargets.Assembly)]
    internal sealed class TrackAttribute : BeforeAfterTestAttribute
    {
        public override void Before(MethodInfo methodUnderTest) => Running.Value = methodUnderTest;

        public override void After(MethodInfo methodUnderTest) => Running.Value = null;
    }
}
