using System.Security.Cryptography.X509Certificates;
using ActorBroker.Security;

namespace ActorBroker.Tests.Unit.Security;

public sealed class DistinguishedNameTests
{
    /// <summary>The names are those of Java 17's <c>X500Principal.getName</c>, so that ACLs from Kafka match.</summary>
    [Theory]
    [InlineData("301e310c300a060355040a1303413d42310e300c06035504031305616c696365", @"CN=alice,O=A\=B")]
    [InlineData("3010310e300c06035504030c056123623b63", @"CN=a\#b\;c")]
    [InlineData("302e310b3009060355040613024445311f300c06035504031305616c696365300f060a0992268993f22c640101130137", "CN=alice+UID=7,C=DE")]
    [InlineData("30123110300e0603550403130720206120622020", @"CN=\ \ a b\ \ ")]
    [InlineData("30223114301206092a864886f70d01090116056140622e63310a30080603550403130161", "CN=a,1.2.840.113549.1.9.1=#16056140622e63")]
    [InlineData("300e310c300a06035504031303615f62", "CN=a_b")]
    [InlineData("300e310c300a06035504030c03610062", @"CN=a\00b")]
    [InlineData("30123110300e06035504030c074ac3bc7267656e", "CN=Jürgen")]
    public void A_subject_has_the_same_name_as_in_Kafka(string encoded, string name) =>
        Assert.Equal(name, DistinguishedName.Of(new X500DistinguishedName(Convert.FromHexString(encoded))));
}
