//! What a command returns. The command line prints it as text or JSON, and the HTTP API sends it as JSON.

use crate::exit_status::Failure;
use crate::render::{Page, printable};
use crate::view::DoneView;
use client::Reply;
use model::Win32Code;
use serde::Serialize;
use serde_json::{Map, Value as Json};
use std::any::TypeId;

#[must_use]
#[derive(Default)]
pub(crate) struct Outcome {
    /// `None` after a stream, whose items have been sent already.
    view: Option<Box<dyn View>>,
    /// Further members of the JSON object.
    members: Map<String, Json>,
    /// The operation has begun, but has not ended.
    pub(crate) is_pending: bool,
    /// A check has found something. That is a result like any other, but it sets the exit status.
    pub(crate) failed_check: Option<Failure>,
}

trait View {
    fn to_json(&self, members: &Map<String, Json>) -> serde_json::Result<String>;
    fn render(self: Box<Self>, page: &Page) -> String;
    fn view_type(&self) -> TypeId;
}

impl<T: Serialize + 'static, R: FnOnce(&T, &Page) -> String> View for (T, R) {
    fn to_json(&self, members: &Map<String, Json>) -> serde_json::Result<String> {
        #[derive(Serialize)]
        struct Extended<'a, T> {
            #[serde(flatten)]
            view: &'a T,
            #[serde(flatten)]
            members: &'a Map<String, Json>,
        }
        match members.is_empty() {
            true => serde_json::to_string_pretty(&self.0),
            false => serde_json::to_string_pretty(&Extended { view: &self.0, members }),
        }
    }

    fn render(self: Box<Self>, page: &Page) -> String {
        (self.1)(&self.0, page)
    }

    fn view_type(&self) -> TypeId {
        TypeId::of::<T>()
    }
}

impl Outcome {
    /// `render` gives the text for people.
    pub(crate) fn new<T: Serialize + 'static>(view: T, render: impl FnOnce(&T, &Page) -> String + 'static) -> Outcome {
        Outcome { view: Some(Box::new((view, render))), ..Outcome::default() }
    }

    /// Returns the view of one object, which `render` shows to people.
    pub(crate) fn page<T: Serialize + 'static>(object: impl Into<T>, render: fn(&Page, &T) -> String) -> Outcome {
        Outcome::new(object.into(), move |view, page| render(page, view))
    }

    /// Returns the views of several objects, which `render` shows to people.
    pub(crate) fn list<T: Serialize + 'static>(
        objects: Vec<impl Into<T>>,
        render: fn(&Page, &[T]) -> String,
    ) -> Outcome {
        Outcome::new(Vec::from_iter(objects.into_iter().map(Into::<T>::into)), move |views, page| render(page, views))
    }

    /// Reports that a change is complete or in progress. `sentence` describes the change, and `reply` says how far it
    /// has got.
    pub(crate) fn done(reply: Reply, sentence: impl Into<String>) -> Outcome {
        let sentence = sentence.into();
        let (code, message) = match reply {
            Reply::Done => (Win32Code::ERROR_SUCCESS, sentence),
            Reply::Pending => (Win32Code::ERROR_IO_PENDING, sentence),
            Reply::Stored => {
                let message = format!("{sentence}; restart the resource for it to take effect");
                (Win32Code::ERROR_RESOURCE_PROPERTIES_STORED, message)
            }
        };
        let outcome = Outcome::new(DoneView::new(code, message), |view, _| printable(&view.message).into_owned());
        Outcome { is_pending: reply == Reply::Pending, ..outcome }
    }

    /// Adds a member to a result that is an object.
    pub(crate) fn with_member(mut self, name: &str, value: impl Into<Json>) -> Outcome {
        self.members.insert(name.into(), value.into());
        self
    }

    pub(crate) fn view_type(&self) -> Option<TypeId> {
        self.view.as_ref().map(|view| view.view_type())
    }

    pub(crate) fn to_json(&self) -> Option<String> {
        self.view.as_ref().map(|view| view.to_json(&self.members).expect("views are plain objects"))
    }

    /// Returns `None` unless the result is an object.
    pub(crate) fn to_json_with_notes(&self, notes: &[String]) -> Option<String> {
        let mut members = self.members.clone();
        members.insert("notes".into(), notes.into());
        self.view.as_ref()?.to_json(&members).ok()
    }

    pub(crate) fn into_text(self, page: &Page) -> Option<String> {
        self.view.map(|view| view.render(page))
    }
}
