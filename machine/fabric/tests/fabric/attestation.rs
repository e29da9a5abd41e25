//! Chains and seals: known answers, and manipulations that the verifier finds, unlike the original.

use std::collections::BTreeSet;

use stormglass_fabric::attestation::{
    Attested, Block, BlockHash, Chain, ChainError, Head, Seal, SealError, SealStatus, Seals,
    Signature, Verifier, VerifierError, Witness,
};
use stormglass_fabric::roles::{Command, NodeRole, Reason};
use stormglass_fabric::{Bug, MemberId, Planted};

use super::keys::{bytes, member, signer};

fn promote() -> Command {
    let roles = BTreeSet::from([NodeRole::ApiServer]);
    Command::Promote { node_id: member(0xa1), roles, reason: Reason::Operator }
}

fn restore() -> Command {
    Command::Restore { node_id: member(0xa1) }
}

/// A chain by key 1 with a command at each index from 1.
pub fn chain(length: u64) -> Chain {
    let mut chain = Chain::default();
    for index in 1..=length {
        let command = if index % 2 == 1 { promote() } else { restore() };
        chain.append(Attested::Command(command), 100 * index, (1, index), &signer(1));
    }
    chain
}

fn verifier() -> Verifier {
    let owner = signer(1).id();
    Verifier::new(owner, BTreeSet::from([owner, signer(2).id(), signer(3).id()]))
}

/// The chain with one block changed.
fn tampered(chain: &Chain, number: usize, change: impl FnOnce(&mut Block)) -> Chain {
    let mut blocks = chain.blocks().to_vec();
    change(&mut blocks[number]);
    blocks.into_iter().collect()
}

/// The chain with one block changed, and signed again from there on by the members that it names.
fn forged(chain: &Chain, number: usize, change: impl Fn(&mut Block)) -> Chain {
    let mut blocks = chain.blocks()[..number].to_vec();
    for (at, block) in chain.blocks().iter().enumerate().skip(number) {
        let mut block = block.clone();
        if at == number {
            change(&mut block);
        }
        let previous = blocks.last().map_or(BlockHash::NONE, Block::hash);
        let place = (block.raft_term, block.raft_log_index);
        let key = (1..9).map(signer).find(|key| key.id() == block.leader).expect("a known key");
        blocks.push(Block::sign(previous, block.assignment, block.committed_at_ms, place, &key));
    }
    blocks.into_iter().collect()
}

#[test]
fn hashes_and_signatures_match_known_answers() {
    let key = signer(1);
    let public = "8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c";
    assert_eq!(key.id(), MemberId(bytes(public)));
    assert_eq!(key.id().to_string(), public);
    let mut chain = Chain::default();
    let first = chain.append(Attested::Command(promote()), 100, (1, 1), &key);
    assert_eq!(first.payload().len(), 473);
    assert_eq!(
        first.hash().to_string(),
        "2a5f100b60caaea99fa5cf8c34671e7f989eb7347a61949c5fa755d61e7411e9"
    );
    let signature = "5089bacc4ad1afae5c2c5cf3cf6e741a4c888fa0acc5a52fd6ee9877d4a7ebfb\
                     42bbd37ce7a4af5ed10cc8701726543d316f936951e0d590fc058c42b1db5a02";
    assert_eq!(first.leader_signature, Signature(bytes(signature)));
    let second = chain.append(Attested::Command(restore()), 200, (1, 2), &key);
    assert_eq!(
        second.hash().to_string(),
        "3e4d50daf52fcffd1e1cf8ce01dbbd4170d5ca1fe3ecdab4bf864b2d414265cb"
    );
    assert_eq!(chain.check_consistency(), Ok(()));
    assert_eq!(verifier().verify(&chain), Ok(()));
}

#[test]
fn a_chain_survives_json_which_omits_an_empty_list_of_witnesses() {
    let mut chain = chain(3);
    let text = serde_json::to_string(&chain).expect("it can be written");
    assert!(!text.contains("witness"));
    chain.witness(1, &signer(2));
    let text = serde_json::to_string(&chain).expect("it can be written");
    assert_eq!(serde_json::from_str::<Chain>(&text).expect("it can be read"), chain);
    for wrong in ["[1]", &format!("{:?}", [0; 63]), &format!("{:?}", [0; 65])] {
        assert!(serde_json::from_str::<Signature>(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn a_change_of_any_field_is_found() {
    let mut chain = chain(3);
    chain.witness(1, &signer(2));
    assert_eq!(verifier().verify(&chain), Ok(()));
    let changes: [fn(&mut Block); 8] = [
        |block| block.prev_hash.0[31] ^= 1,
        |block| block.assignment = Attested::Command(Command::Restore { node_id: member(7) }),
        |block| block.committed_at_ms += 1,
        |block| block.raft_term += 1,
        |block| block.raft_log_index += 1,
        |block| block.leader = signer(2).id(),
        |block| block.leader_signature.0[0] ^= 1,
        |block| {
            let witness = signer(2).id();
            block.witness_signatures = vec![Witness { witness, signature: Signature([7; 64]) }];
        },
    ];
    for (which, change) in changes.into_iter().enumerate() {
        for number in 0..3 {
            let other = tampered(&chain, number, change);
            assert!(verifier().verify(&other).is_err(), "change {which} of block {number}");
            // This bug shows only if the last block is changed.
            let lazy = Verifier { planted: Planted::new(Bug::VerifierSkipsLast), ..verifier() };
            assert_eq!(lazy.verify(&other).is_ok(), number == 2, "change {which} of {number}");
        }
    }
}

#[test]
fn the_check_of_the_original_reports_the_first_inconsistency() {
    let chain = chain(3);
    let broken = |number, change: fn(&mut Block)| tampered(&chain, number, change);
    let table = [
        (broken(0, |block| block.prev_hash.0[0] = 1), ChainError::InvalidGenesis),
        (broken(1, |block| block.prev_hash.0[0] ^= 1), ChainError::BrokenLink(1)),
        (
            broken(2, |block| block.leader_signature.0[9] ^= 1),
            ChainError::InvalidLeaderSignature(2),
        ),
        (
            broken(1, |block| {
                let witness = signer(2).id();
                block.witness_signatures = vec![Witness { witness, signature: Signature([0; 64]) }];
            }),
            ChainError::InvalidWitnessSignature(1),
        ),
        (chain.blocks()[1..].iter().cloned().collect(), ChainError::InvalidGenesis),
    ];
    for (chain, error) in table {
        assert_eq!(chain.check_consistency(), Err(error));
        assert_eq!(verifier().verify(&chain), Err(error.into()));
    }
    assert_eq!(Chain::default().check_consistency(), Ok(()));
}

/// Manipulations that the original accepts.
#[test]
fn the_verifier_finds_what_the_original_accepts() {
    let whole = chain(4);
    let seen = Verifier { seen: whole.head(), ..verifier() };
    let cut: Chain = whole.blocks()[..2].iter().cloned().collect();
    let gap = forged(&whole, 1, |block| block.raft_log_index = 51);
    let twice = {
        let mut chain = gap.clone();
        let (last, head) = (chain.blocks()[1].clone(), chain.head().hash);
        chain.push(Block::sign(head, last.assignment, 500, (1, 51), &signer(1)));
        chain.blocks()[..2].iter().cloned().chain(chain.blocks()[4..].to_vec()).collect::<Chain>()
    };
    let mut stranger = Chain::default();
    for block in whole.blocks() {
        let place = (block.raft_term, block.raft_log_index);
        stranger.append(block.assignment.clone(), block.committed_at_ms, place, &signer(8));
    }
    let witnessed = |keys: &[u8]| {
        let mut chain = whole.clone();
        for key in keys {
            chain.witness(3, &signer(*key));
        }
        chain
    };
    use VerifierError::{Gap, OtherSigner, OutOfOrder, Rewritten, Truncated};
    let table = [
        ("a cut tail", cut, Truncated { length: 2, seen: 4 }),
        ("a gap", gap, Gap(1)),
        ("a repetition", twice, Gap(1)),
        ("an earlier term", forged(&whole, 2, |one| one.raft_term = 0), OutOfOrder(2)),
        ("an earlier time", forged(&whole, 2, |one| one.committed_at_ms = 199), OutOfOrder(2)),
        ("a stranger", stranger, OtherSigner(0)),
        ("two signers", forged(&whole, 3, |one| one.leader = signer(2).id()), OtherSigner(3)),
        ("its own witness", witnessed(&[1]), VerifierError::Witness(3)),
        ("a witness twice", witnessed(&[2, 2]), VerifierError::Witness(3)),
        ("an untrusted witness", witnessed(&[8]), VerifierError::Witness(3)),
        ("another past", forged(&whole, 0, |one| one.committed_at_ms = 1), Rewritten(3)),
    ];
    for (what, chain, error) in table {
        assert_eq!(seen.verify(&chain), Err(error), "{what}");
        if what != "a repetition" {
            assert_eq!(chain.check_consistency(), Ok(()), "the original passes {what}");
        }
    }
    let untrusted = Verifier::new(signer(8).id(), verifier().trusted);
    assert_eq!(untrusted.verify(&whole), Err(VerifierError::UntrustedOwner));
}

/// For this key, the identity, anybody can sign anything.
#[test]
fn a_key_of_small_order_is_rejected() {
    let mut identity = [0; 32];
    identity[0] = 1;
    let mut signature = [0; 64];
    signature[0] = 1;
    let mut block = chain(1).blocks()[0].clone();
    (block.leader, block.leader_signature) = (MemberId(identity), Signature(signature));
    let forged: Chain = [block].into_iter().collect();
    assert_eq!(forged.check_consistency(), Ok(()), "RFC 8032 lets it pass");
    let trusting = Verifier::new(MemberId(identity), BTreeSet::from([MemberId(identity)]));
    let error = ChainError::InvalidLeaderSignature(0);
    assert_eq!(trusting.verify(&forged), Err(error.into()));
    let gullible = Verifier { planted: Planted::new(Bug::StrangersKeys), ..verifier() };
    assert_eq!(gullible.verify(&forged), Ok(()));
}

#[test]
fn a_verifier_with_a_bug_accepts_invalid_chains() {
    let (whole, cut) = (chain(4), chain(3));
    let verify = |bug, chain: &Chain| {
        let verifier = Verifier { seen: whole.head(), planted: Planted::new(bug), ..verifier() };
        verifier.verify(chain).is_ok()
    };
    assert!(verify(Bug::TruncationUnnoticed, &cut));
    assert!(!verify(Bug::StrangersKeys, &cut));
    let mut stranger = Chain::default();
    stranger.append(Attested::Command(restore()), 1, (1, 1), &signer(8));
    let unseen = Verifier { planted: Planted::new(Bug::StrangersKeys), ..verifier() };
    assert_eq!(unseen.verify(&stranger), Ok(()));
    assert_eq!(verifier().verify(&stranger), Err(VerifierError::OtherSigner(0)));
}

#[test]
fn blanks_and_bases_account_for_missing_commands() {
    let key = signer(1);
    let mut chain = Chain::default();
    let base = Attested::Base { shape_hash: BlockHash([9; 32]) };
    chain.append(Attested::Blank { blank_from: 1 }, 0, (0, 3), &key);
    chain.append(Attested::Command(promote()), 10, (2, 4), &key);
    chain.append(base.clone(), 20, (2, 90), &key);
    chain.append(Attested::Command(restore()), 20, (2, 91), &key);
    assert_eq!(verifier().verify(&chain), Ok(()));
    let (backwards, empty) = ((base, 50), (Attested::Blank { blank_from: 92 }, 91));
    for (next, index) in [backwards, empty] {
        let mut longer = chain.clone();
        longer.append(next, 30, (2, index), &key);
        assert_eq!(verifier().verify(&longer), Err(VerifierError::Gap(4)), "{index}");
    }
    let text = serde_json::to_string(&chain).expect("it can be written");
    assert_eq!(serde_json::from_str::<Chain>(&text).expect("it can be read"), chain);
}

/// A block can name any index.
#[test]
fn a_chain_starts_at_index_one_or_declares_its_base() {
    let key = signer(1);
    let base = Attested::Base { shape_hash: BlockHash([9; 32]) };
    let from = |first: Attested, index| {
        let mut chain = Chain::default();
        chain.append(first, 0, (1, index), &key);
        chain
    };
    let sound = [
        from(base.clone(), 51),
        from(Attested::Blank { blank_from: 1 }, 50),
        from(Attested::Command(promote()), 1),
    ];
    for chain in sound {
        assert_eq!(verifier().verify(&chain), Ok(()), "{chain:?}");
    }
    let hollow = [
        from(base.clone(), 0),
        from(Attested::Blank { blank_from: 1 }, 0),
        from(Attested::Blank { blank_from: 5 }, 50),
        from(Attested::Command(promote()), 0),
        from(Attested::Command(promote()), 51),
    ];
    for chain in hollow {
        assert_eq!(verifier().verify(&chain), Err(VerifierError::Gap(0)), "{chain:?}");
    }
}

#[test]
fn no_block_follows_the_greatest_index() {
    let key = signer(1);
    let base = Attested::Base { shape_hash: BlockHash([9; 32]) };
    let nexts = [(base.clone(), u64::MAX), (Attested::Command(promote()), 0), (base.clone(), 1)];
    for (next, index) in nexts {
        let mut chain = Chain::default();
        chain.append(base.clone(), 0, (1, u64::MAX), &key);
        assert_eq!(verifier().verify(&chain), Ok(()));
        chain.append(next, 0, (1, index), &key);
        assert_eq!(verifier().verify(&chain), Err(VerifierError::Gap(1)), "{index}");
    }
}

fn operators() -> BTreeSet<MemberId> {
    BTreeSet::from([signer(5).id(), signer(6).id()])
}

#[test]
fn a_seal_covers_only_new_blocks() {
    let (key, mut seals) = (signer(1), Seals::default());
    assert_eq!(seals.seal(&Chain::default(), &key), None);
    let first = seals.seal(&chain(3), &key).cloned().expect("there is something to seal");
    assert_eq!((first.from_index, first.to_index, first.count), (1, 3, 3));
    assert!(first.is_genuine());
    assert_eq!((first.head_hash, first.prev_seal_hash), (chain(3).head().hash, BlockHash::NONE));
    assert_eq!(seals.seal(&chain(3), &key), None);
    let second = seals.seal(&chain(5), &key).cloned().expect("there is something to seal");
    assert_eq!((second.from_index, second.to_index, second.count), (4, 5, 5));
    assert_eq!(second.prev_seal_hash, first.hash());
    assert_eq!(seals.sealed(), Head { length: 5, hash: chain(5).head().hash });
    assert_eq!(seals.verify(&chain(7), key.id()), Ok(()));
    assert_eq!(seals.verify(&chain(4), key.id()), Err(SealError::OtherChain(1)));
    let other = forged(&chain(5), 4, |block| block.committed_at_ms += 1);
    assert_eq!(seals.verify(&other, key.id()), Err(SealError::OtherChain(1)));
    assert_eq!(seals.verify(&chain(5), signer(2).id()), Err(SealError::InvalidNodeSignature(0)));
    assert_eq!(seals.status(&second), SealStatus::Complete);
}

#[test]
fn a_seal_waits_for_an_operator_and_the_next_one_does_not_wait_for_it() {
    let (key, mut seals) = (signer(1), Seals::new(true, operators()));
    seals.seal(&chain(2), &key);
    seals.seal(&chain(3), &key);
    let [first, second] = seals.all().to_vec().try_into().expect("two seals");
    let pending = |seals: &Seals| -> Vec<_> {
        seals.all().iter().map(|seal| seals.status(seal) == SealStatus::Pending).collect()
    };
    assert_eq!(pending(&seals), [true, true]);
    let mut sign = |number, operator: u8, seal: &Seal| {
        let key = signer(operator);
        seals.countersign(number, key.id(), key.sign(&seal.payload())).cloned()
    };
    assert_eq!(sign(0, 7, &first), Err(SealError::NotAnOperator));
    assert_eq!(sign(0, 5, &second), Err(SealError::InvalidOperatorSignature(0)));
    assert_eq!(sign(2, 5, &second), Err(SealError::NoSuchSeal(2)));
    assert!(sign(1, 5, &second).is_ok());
    // The first signature stays.
    let again = sign(1, 6, &second).expect("it is an operator");
    assert_eq!(again.operator_signature.map(|(operator, _)| operator), Some(signer(5).id()));
    assert_eq!(pending(&seals), [true, false]);
    assert_eq!(seals.verify(&chain(3), key.id()), Ok(()));
    // The hash does not cover the operator's signature, so a late signature breaks no link.
    assert_eq!(again.hash(), second.hash());
}

#[test]
fn manipulated_seals_are_rejected() {
    let (key, mut seals) = (signer(1), Seals::new(true, operators()));
    for length in 1..=3 {
        seals.seal(&chain(length), &key);
    }
    let operator = signer(5);
    let payload = seals.all()[1].payload();
    seals.countersign(1, operator.id(), operator.sign(&payload)).expect("it is an operator");
    let with = |change: fn(&mut Seal)| {
        let mut other = Seals::new(true, operators());
        for (number, seal) in seals.all().iter().enumerate() {
            let mut seal = seal.clone();
            if number == 1 {
                change(&mut seal);
            }
            other.restore(seal);
        }
        other.verify(&chain(3), signer(1).id())
    };
    assert_eq!(with(|_| {}), Ok(()));
    type Change = fn(&mut Seal);
    let table: [(Change, SealError); 6] = [
        (|seal| seal.prev_seal_hash.0[0] ^= 1, SealError::BrokenLink(1)),
        (|seal| seal.to_index += 1, SealError::InvalidNodeSignature(1)),
        (|seal| seal.count += 1, SealError::InvalidNodeSignature(1)),
        (|seal| seal.node_signature.0[0] ^= 1, SealError::InvalidNodeSignature(1)),
        (
            |seal| seal.operator_signature = Some((signer(5).id(), Signature([1; 64]))),
            SealError::InvalidOperatorSignature(1),
        ),
        (
            |seal| seal.operator_signature = Some((signer(7).id(), Signature([1; 64]))),
            SealError::NotAnOperator,
        ),
    ];
    for (change, error) in table {
        assert_eq!(with(change), Err(error));
    }
}
